/** What 0.4.0 did with the ONNX files of other programs still works, although the import has changed. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { data, load, loadModel, optim, readRun, train, type TrainedModel } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { slow, slowExcept } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { like } from './like.ts'
import { predictedFiles, runs, uses, valuesOf } from './programs/0.4.0/imports.ts'

const folder = tempFolder('imports')
cpSync(new URL('./0.4.0/imports', import.meta.url), folder, { recursive: true })
const at = (name: string): string => join(folder, name)
const answers = JSON.parse(readFileSync(at('answers.json'), 'utf8'))

it.each(Object.entries(uses))('%s gives the answer of the release', slowExcept(0, 1, 2, 3), async (name, use) => {
  expect(await use(folder)).toEqual(like(answers[name]))
})

it.each(predictedFiles)('tutti predict answers as the release does for %s', slow, async (name) => {
  const { stdout } = await tutti('predict', at(name), at('rows.csv'), '--json')
  expect(JSON.parse(stdout).predictions).toEqual(like(answers[name]))
})

it.each(Object.entries(runs))('the script %s resumes twice, and learns what the release learns', slow, async (name, run) => {
  const resume = (steps: number) => run(folder, { until: { steps }, out: at(name), resume: at(name) })
  expect(valuesOf((await resume(4)).model)).toEqual(like(answers[name], 5))
  expect(Object.keys((await resume(5)).model.values)).toEqual(Object.keys(answers[name]))
})

it('tutti run resumes with the ONNX file of a folder', slow, async () => {
  const settings = JSON.parse(readFileSync(at('command/command.json'), 'utf8'))
  writeFileSync(at('command/command.json'), JSON.stringify({ ...settings, model: at('encoder'), data: at('texts.csv') }))
  expect(await tutti('run', '--resume', at('command'), '--steps', '4')).toMatchObject({ exitCode: 0 })
  expect(valuesOf(loadModel(at('command')))).toEqual(like(answers['command'], 5))
})

it('a new run of that command freezes the same matrix, and warns of the tensor that the file lacks', slow, async () => {
  const flags = ['--freeze', 'linear.weight', '--steps', '2', '--out', at('new')]
  using warnings = vi.spyOn(process, 'emitWarning')
  await tutti('run', '--model', at('encoder'), '--data', at('texts.csv'), ...flags)
  expect(warnings.mock.calls.join()).toContain('the ONNX file lacks unused')
  expect(valuesOf(loadModel(at('new')))['first.weight']).toEqual(answers['command']['linear.weight'])
})

it('tutti run learns the target of a table if the only output is named loss', slow, async () => {
  writeFileSync(at('claims.csv'), Array.from({ length: 20 }, (_, row) => [Math.sin(row), Math.cos(row), row / 7].join()).join('\n'))
  await tutti('run', '--model', at('money.onnx'), '--data', at('claims.csv'), '--steps', '2', '--out', at('claims'))
  expect(readRun(at('claims')).config.options).toMatchObject({ loss: 'mean-squared-error' })
})

it('accepts the former names in patterns, also after saving', () => {
  const trained = ({ model }: TrainedModel) => model.parameters.filter(({ update }) => update !== 'nothing').map(({ name }) => name)
  loadModel(at('encoder/onnx/model.onnx')).save(at('saved.onnx'))
  const model = loadModel(at('saved.onnx'))
  expect(trained(model.freeze('linear*'))).toEqual(['words.weight', 'last.weight', 'last.bias'])
  expect(trained(model.freeze(Object.keys(answers['adapted']).filter((name) => !name.includes('adapter'))))).toEqual([])
  expect(trained(model.adapt({ rank: 2, layers: 'linear_1' }))).toEqual(['second.adapter.up', 'second.adapter.down'])
  expect(() => model.freeze('linear_7.weight')).toThrow('unknown parameter')
  using warnings = vi.spyOn(process, 'emitWarning').mockReturnValue(undefined)
  model.freeze('l*')
  expect(warnings.mock.calls.join()).toContain('l* also matched first.weight')
})

it('says how to train a file that the release could only run', async () => {
  const spec = { data: data.fromArrays({ features: [[1, 2]], target: [0] }), optimizer: optim.adam(), until: { steps: 1 } }
  await expect(train({ ...spec, model: (await load(at('sine.onnx'))) as never })).rejects.toThrow("kind: 'network'")
  expect(Object.keys((await load(at('sine.onnx'), { kind: 'network' })).values)).toEqual(['w'])
})
