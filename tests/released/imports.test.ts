/** The runs of 0.4.0 on the ONNX files of other programs still resume, although the import now finds other parameters. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { data, load, loadModel, optim, readRun, train } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { slow, slowExcept } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { like } from './like.ts'
import { predictedFiles, runsWith, uses, valuesOf } from './programs/0.4.0/imports.ts'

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

it.each(Object.entries(runsWith('first', 'second')))(
  'the script %s resumes twice, and learns what the release learns',
  slow,
  async (name, run) => {
    const resume = (steps: number) => run(folder, { until: { steps }, out: at(name), resume: at(name) })
    expect(valuesOf((await resume(4)).model)).toEqual(like(answers[name], 5))
    expect(Object.keys((await resume(5)).model.values)).toEqual(Object.keys(answers[name]))
  },
)

it('tutti run resumes with the ONNX file of a folder, even if the run was killed before it saved a model', slow, async () => {
  rmSync(at('command/model.onnx'))
  const settings = JSON.parse(readFileSync(at('command/command.json'), 'utf8'))
  writeFileSync(at('command/command.json'), JSON.stringify({ ...settings, model: at('encoder'), data: at('texts.csv') }))
  expect(await tutti('run', '--resume', at('command'), '--steps', '4')).toMatchObject({ exitCode: 0 })
  expect(valuesOf(loadModel(at('command')))).toEqual(like(answers['command'], 5))
})

it("a new run with PyTorch's name freezes the same matrix, and warns of the tensor that the file lacks", slow, async () => {
  const flags = ['--freeze', 'first.weight', '--steps', '2', '--out', at('new')]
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

it('keeps the table of former names that the fingerprints of 0.5.0 include, but rejects those names', () => {
  const model = loadModel(at('encoder/onnx/model.onnx'))
  expect(JSON.stringify(model.model.stateDict?.formerNames)).toBe(
    '{"slice_1":[],"linear.weight":["first.weight"],"linear_1.weight":["second.weight"]}',
  )
  expect(() => model.freeze('linear.weight')).toThrow('unknown parameter')
})

it('says how to train a file that was opened as an OnnxModel', async () => {
  const spec = { data: data.fromArrays({ features: [[1, 2]], target: [0] }), optimizer: optim.adam(), until: { steps: 1 } }
  await expect(train({ ...spec, model: (await load(at('sine.onnx'), { kind: 'onnx' })) as never })).rejects.toThrow("kind: 'network'")
  expect(await load(at('sine.onnx'))).toMatchObject({ values: { w: expect.any(Float32Array) } })
})
