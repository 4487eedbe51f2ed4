/** The commands with a loss inside a file, with named arrays, and with several labels for a row. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { loadModel } from '../../dist/index.js'
import { slow, slowSample } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'

const home = tempFolder('own-losses')
const golden = (file: string): string => new URL(`../golden/own-losses/${file}`, import.meta.url).pathname
const pytorch = JSON.parse(readFileSync(golden('expected.json'), 'utf8')) as Record<string, { first: number }>
const quick = ['--fabric', 'virtual', '--workers', '2']

async function json(...args: string[]) {
  const { exitCode, stdout, stderr } = await tutti(...args, '--json')
  expect(exitCode, stderr).toBe(0)
  return JSON.parse(stdout) as { loss: number; f1: number; rmse: number; predictions: { values: number[]; labels: string[] }[] }
}

describe('arrays that match the inputs by name', slow, () => {
  it.each(['shop', 'autoencoder', 'tagger', 'pixels', 'classes', 'labels', 'bytes'])(
    '%s is scored, trained, resumed and exported',
    slowSample(0),
    async (name) => {
      const [model, rows, out] = [golden(`${name}.onnx`), golden(`${name}.npz`), join(home, name)]
      expect((await json('evaluate', model, rows)).loss).toBeCloseTo(pytorch[name]!.first, 5)
      await json('run', '--model', model, '--data', rows, '--steps', '2', '--out', out, ...quick)
      await json('run', '--resume', out, '--steps', '4')
      expect(Object.keys(loadModel(out).values)).toEqual(Object.keys(loadModel(model).values))
      expect((await json('evaluate', out, rows)).loss).toBeLessThan(pytorch[name]!.first)
      expect((await json('predict', out, rows)).predictions).toHaveLength(8)
      await json('export', out, '-o', join(out, 'weights.safetensors'), '--names', 'hugging-face')
    },
  )

  const onClasses = (rows: string, out: string) => [
    'run',
    '--model',
    golden('classes.onnx'),
    '--data',
    golden(rows),
    '--out',
    out,
    ...quick,
  ]

  it('trains only the last layer with --freeze body, although that has another name than head', async () => {
    await json(...onClasses('classes.npz', join(home, 'last')), '--steps', '2', '--freeze', 'body')
    const [before, after] = [loadModel(golden('classes.onnx')).values, loadModel(join(home, 'last')).values]
    const names = Object.keys(before)
    expect(names.filter((name) => String(before[name]) !== String(after[name]))).toEqual(names.slice(-2))
  })

  it('gives a model with five outputs a new head for two classes, and evaluates one label with a report', async () => {
    await json(...onClasses('two-classes.npz', join(home, 'two')), '--steps', '2')
    expect(loadModel(join(home, 'two')).values['head.bias']).toHaveLength(2)
    await json('evaluate', golden('classes.onnx'), golden('five-classes.npz'), '--out', join(home, 'report'))
    expect(readFileSync(join(home, 'report', 'report.html'), 'utf8')).toContain('accuracy')
  })

  it.each([
    ['unnamed', 'ignores the output second of the ONNX file, which reads y'],
    ['swapped', 'reads y, but its loss does not'],
  ])('finds the %s loss of a file', (name, text) => {
    expect(loadModel(golden(`${name}.onnx`)).model.stateDict!.lossWarning).toContain(text)
    expect(loadModel(golden('shop.onnx')).model.stateDict!.lossWarning).toBeUndefined()
  })

  it('predicts without labels', async () => {
    const [row, file] = [{ ids: [1, 4], prices: [0.5, 1, 2] }, join(home, 'row.csv')]
    writeFileSync(file, '0.5,1,2,1,4\n')
    await using trained = loadModel(join(home, 'shop'))
    const { predictions } = await json('predict', join(home, 'shop'), file)
    expect(predictions[0]!.values).toEqual((await trained.predictRows([row]))[0]!.values)
  })

  it.each([
    ['shop', 'labels', 'has no array prices'],
    ['pixels', 'labels', 'expected rows of [2, 4, 3], got [3]'],
    ['labels', 'labels', 'computes no loss of its own'],
    ['mixing', 'mixing', "reduction='none'"],
  ])('refuses %s.onnx with %s.npz', async (model, rows, message) => {
    const files = ['--model', golden(`${model}.onnx`), '--data', golden(`${rows}.npz`), '--out', join(home, 'refused')]
    expect((await tutti('run', ...files, '--loss', 'model', ...quick)).stderr).toContain(message)
  })
})

describe('several target columns', slow, () => {
  const table = join(home, 'films.csv')
  const films = Array.from({ length: 101 }, (_, i) => ({ minutes: 60 + ((i * 37) % 100), isFunny: i % 3 === 0 }))
  const lines = films.map(({ minutes, isFunny }) => [Number(minutes > 110), minutes, isFunny ? 'comedy' : 'drama', isFunny].join())
  writeFileSync(table, ['long,minutes,genre,funny', ...lines, ''].join('\n'))
  const run = (target: string) => ['run', '--data', table, '--target', target, '--model', 'mlp:8', '--out', join(home, target), ...quick]

  it('are labels if they are all 0 or 1', async () => {
    await json(...run('funny,long'), '--steps', '40', '--learning-rate', '0.02')
    const out = join(home, 'funny,long')
    const { predictions } = await json('predict', out, table)
    const truth = films.map(({ minutes, isFunny }) => [isFunny ? 'funny' : [], minutes > 110 ? 'long' : []].flat())
    const right = predictions.flatMap(({ labels }, row) => labels.filter((label) => truth[row]!.includes(label)))
    const f1 = (2 * right.length) / (truth.flat().length + predictions.flatMap(({ labels }) => labels).length)
    expect(f1).toBeGreaterThan(0.85)
    expect((await json('evaluate', out, table)).f1).toBeCloseTo(f1, 6)
    await json('predict', out, table, '-o', join(out, 'answers.csv'))
    expect(readFileSync(join(out, 'answers.csv'), 'utf8')).toMatch(/^labels,probability_funny,probability_long\nfunny,0\./)
  })

  it('are values otherwise', async () => {
    await json(...run('minutes,funny'), '--steps', '2')
    expect((await json('predict', join(home, 'minutes,funny'), table)).predictions[0]!.values).toHaveLength(2)
    expect((await json('evaluate', join(home, 'minutes,funny'), table, '--target', 'minutes,funny')).rmse).toBeGreaterThan(0)
    expect((await tutti(...run('genre,long'))).stderr).toContain("got 'comedy' in row 0")
  })
})
