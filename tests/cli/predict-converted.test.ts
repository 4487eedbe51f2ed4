import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { load, RandomForestClassifier } from '../../dist/index.js'
import { slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'

const folder = tempFolder('converted')
const golden = readFileSync(new URL('../golden/estimators/foreign.json', import.meta.url), 'utf8')
const cases = JSON.parse(golden) as Record<string, { file: string; csv: string; answers: number[] }>

function write(name: string, content: string | Buffer): string {
  writeFileSync(join(folder, name), content)
  return join(folder, name)
}
const modelOf = (name: string): string => write(`${name}.onnx`, Buffer.from(cases[name]!.file, 'base64'))

test.for(Object.entries(cases).map(([name, each]) => ({ name, ...each })))(
  'tutti predict answers as $name does',
  slow,
  async ({ name, csv, answers }) => {
    const { stdout } = await tutti('predict', modelOf(name), write('rows.csv', csv))
    expect(stdout.trim().split(/[,\n]/).map(Number)).toEqual(answers.map((value) => expect.closeTo(value, 4)))
  },
)

test.for(['onnx', 'safetensors'])('a forest that is saved as %s accepts empty fields', slow, async (ending) => {
  const labels = Array.from({ length: 40 }, (_, row) => row % 2)
  const rows = labels.map((label, row) => [label === 1 ? Number.NaN : row, 0])
  const forest = await new RandomForestClassifier({ nEstimators: 5 }).fit(rows, labels, { fabric: 'virtual' })
  forest.save(join(folder, `forest.${ending}`))
  const { stdout } = await tutti('predict', join(folder, `forest.${ending}`), write('gaps.csv', 'a,b\n,0\n4,0\n'))
  expect(stdout.match(/^\d/gm)).toEqual(['1', '0'])
})

test('an SVM has no probabilities, and no rule for missing values', async () => {
  const model = await load(modelOf('SVC'), { kind: 'onnx' })
  expect(model).toMatchObject({ hasProbabilities: false, acceptsMissing: false })
  await expect(model.predict([[Number.NaN, 0, 0]])).rejects.toThrow('fill its missing values')
})

test.each([
  ['model.sav', '\x80\x04\x95', 'skl2onnx'],
  ['model.joblib', 'x^packed', 'skl2onnx'],
  ['model.txt', 'tree\nversion=v4', 'onnxmltools'],
  ['model.pt', 'PK\x03\x04', 'torch.onnx.export'],
])('the error for %s says how to convert it', async (name, start, tool) => {
  await expect(load(write(name, Buffer.from(start, 'latin1')))).rejects.toThrow(tool)
})
