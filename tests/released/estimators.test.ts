/** Estimators and pipelines that a release saved still give the same predictions. Never change the files in `estimators/`. */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { type data, loadEstimator, OnnxModel } from '../../dist/index.js'

const here = fileURLToPath(new URL('./estimators/', import.meta.url))
const { rows, said } = JSON.parse(readFileSync(`${here}answers.json`, 'utf8')) as {
  readonly rows: Readonly<Record<string, number[][]>>
  readonly said: readonly {
    readonly file: string
    readonly rows: string
    readonly answers: Readonly<Record<string, readonly number[]>>
    readonly classes?: readonly string[]
  }[]
}

type Answers = ArrayLike<number> | data.Dataset
type Model = Readonly<Record<string, (x: number[][]) => Answers | Promise<Answers>>>

it.each(said.map((each) => [each.file, each] as const))('%s', async (file, { rows: from, answers, classes }) => {
  const model = file.endsWith('.onnx') ? OnnxModel.read(here + file) : loadEstimator(here + file)
  if (classes) expect((model as OnnxModel).classes_).toEqual(classes)
  for (const [method, expected] of Object.entries(answers)) {
    const given = await (model as unknown as Model)[method]!(rows[from]!)
    const found = 'features' in given ? given.features.values : given
    expect(found).toHaveLength(expected.length)
    const off = expected.map((value, at) => Math.abs(found[at]! - value) / Math.max(1, Math.abs(value)))
    expect(Math.max(...off), method).toBeLessThan(1e-6)
  }
})
