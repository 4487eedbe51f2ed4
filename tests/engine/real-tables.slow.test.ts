/**
 * Two real tables with automatic preprocessing. The network must be as accurate as a perceptron of the same size in scikit-learn. Its file
 * must give the same predictions for raw text in another process, and in plain ONNX Runtime.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import * as ort from 'onnxruntime-node'
import { afterAll, describe, expect, it } from 'vitest'
import { data, nn, optim, train } from '../../dist/index.js'
import { dataRoots } from '../../src/base/files/search-path.ts'
import { runCommand } from '../cli/start-command.ts'
import golden from '../golden/table-models.json' with { type: 'json' }

const home = mkdtempSync(join(tmpdir(), 'tutti-real-tables-'))
afterAll(() => rmSync(home, { recursive: true }))

/** Classes and their probabilities, from ONNX Runtime alone. */
async function askFile(path: string, rows: readonly (readonly string[])[]): Promise<readonly [string, number][]> {
  const session = await ort.InferenceSession.create(path)
  const feeds = session.inputMetadata.map((input) => {
    const column = rows.map((row) => row[Number(input.name.slice(1))]!)
    const isText = input.isTensor && input.type === 'string'
    const numbers = (): Float32Array => Float32Array.from(column, (text) => (text === '' ? Number.NaN : Number(text)))
    return [input.name, isText ? new ort.Tensor('string', column, [rows.length, 1]) : new ort.Tensor(numbers(), [rows.length, 1])] as const
  })
  const outputs = await session.run(Object.fromEntries(feeds))
  const probabilities = outputs['probabilities']!.data as Float32Array
  return (outputs['class']!.data as unknown as string[]).map((name, i) => [
    name,
    Math.max(probabilities[2 * i]!, probabilities[2 * i + 1]!),
  ])
}

function expectAnswers(got: readonly (readonly [string, number])[], expected: readonly (readonly [string, number])[]): void {
  expect(got.map(([name]) => name)).toEqual(expected.map(([name]) => name))
  for (const [i, [, probability]] of got.entries()) expect(probability).toBeCloseTo(expected[i]![1], 4)
}

describe.each(Object.entries(golden.tables))('%s', (name, { accuracy, deviation, rows: [learned, judged] }) => {
  const path = dataRoots()
    .map((root) => join(root, name))
    .find((file) => existsSync(file))

  it.skipIf(path === undefined)(
    `reaches ${accuracy}, and predicts the same elsewhere${path ? '' : ` (skipped: ${name} is missing)`}`,
    async () => {
      const table = await data.readCsv(path!, { header: false })
      const part = (isTest: boolean) =>
        data.take(
          table,
          Array.from({ length: table.rows }, (_, i) => i).filter((i) => (i % 4 === 1) === isTest),
        )
      const [fit, test] = [part(false), part(true)]
      expect([fit.rows, test.rows]).toEqual([learned, judged])
      const { model, final } = await train({
        data: fit,
        validation: test,
        prepare: 'auto',
        model: (columns, outputs) => nn.mlp([columns, ...golden.hidden, outputs]),
        optimizer: optim.adam({ learningRate: 0.001 }),
        globalBatchSize: golden.batch,
        until: { epochs: golden.epochs },
      })
      expect(final.validationAccuracy).toBeGreaterThan(accuracy - 2 * deviation)

      // Raw rows without their class. Some have missing values, and some have unseen categories.
      const lines = gunzipSync(readFileSync(path!)).toString().split('\n').slice(0, 60)
      const raw = lines.map((line, i) => {
        const fields = line.split(',').map((field) => field.trim())
        const word = fields.findIndex((field) => /[a-z]/i.test(field))
        return fields.slice(0, -1).map((field, at) => (i % 3 === 1 && at === 0 ? '' : i % 3 === 2 && at === word ? 'never seen' : field))
      })
      const [file, csv] = [join(home, 'model.onnx'), join(home, 'raw.csv')]
      model.save(file)
      writeFileSync(csv, `${raw.map((row) => row.join(',')).join('\n')}\n`)
      const { labels, probabilities } = await model.predict(await data.readCsv(csv, { header: false, target: 'none' }))
      const here = labels!.map((label, i) => [label, Math.max(probabilities![2 * i]!, probabilities![2 * i + 1]!)] as const)
      expectAnswers(await askFile(file, raw), here)
      const { stdout, stderr } = await runCommand(['predict', file, csv, '--no-header'])
      expect(stderr).toMatch(/^20 of 60 rows have values that did not occur in training/)
      const there = stdout
        .trim()
        .split('\n')
        .map((line) => line.split(','))
      expectAnswers(
        there.map(([label = '', probability]) => [label, Number(probability)]),
        here,
      )
    },
  )
})
