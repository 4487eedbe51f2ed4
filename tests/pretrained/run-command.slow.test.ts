import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { loadModel, loadPretrained, readRun } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { hasData } from '../has-data.ts'
import { hasHubModel } from '../hub.ts'
import { workingFolder } from '../working-folder.ts'
import { reviews, tinyEncoder } from './tiny-encoders.ts'
import { tinyGpt2 } from './tiny-gpt2.ts'
import { whereIs } from '../../dist/data/registry/load.js'

const folder = workingFolder('run-pretrained')
const lines = reviews(200).map(({ id, text, label }) => [id, text, label === 'good' ? 2000 : 1000, label])
writeFileSync(join(folder, 'reviews.csv'), `id,text,price,label\n${lines.join('\n')}\n`)
const run = (out: string, ...flags: string[]) => tutti('run', '--model', tinyEncoder(), '--data', 'reviews.csv', '--out', out, ...flags)
const trainedOf = (out: string): string[] =>
  loadModel(join(folder, out)).model.parameters.flatMap(({ name, update }) => (update === 'nothing' ? [] : name))

it('fine-tunes adapters, prints the licence first, resumes, and merges them', async () => {
  const first = await run('adapted', '--target', 'label', '--adapt', '2', '--steps', '6', '--workers', '2')
  expect(first.exitCode, first.stderr).toBe(0)
  expect(first.stderr).toMatch(/^model bert, licence apache-2.0\n(.*\n)*the model reads only the column text /)
  expect(first.stdout).toMatch(/^began with +bert, licence apache-2.0$/m)
  expect(trainedOf('adapted').filter((name) => !name.includes('.adapter.'))).toEqual(['head.weight', 'head.bias'])
  const resumed = await tutti('run', '--resume', 'adapted', '--steps', '9')
  expect(readRun(join(folder, 'adapted')).summary.steps, resumed.stderr).toBe(9)
  await tutti('import', 'adapted', '-o', 'merged.onnx', '--merge')
  expect(trainedOf('merged.onnx')).toContain('block0.ffn1.weight')
  expect(loadModel(join(folder, 'merged.onnx')).classes).toEqual(['bad', 'good'])
  await expect(loadPretrained(join(folder, 'adapted'))).rejects.toThrow('got one that tutti has saved')
})

it('predicts values in their own units with a frozen body, and continues from the run', async () => {
  const first = await run('values', '--target', 'price', '--task', 'values', '--text', 'text', '--freeze', 'body', '--epochs', '1')
  expect(first.exitCode, first.stderr).toBe(0)
  expect(trainedOf('values')).toEqual(['head.weight', 'head.bias'])
  const again = await tutti(...'run --model values --data reviews.csv --target price --task values --steps 2 --out again'.split(' '))
  expect(again.stderr).toContain('licence apache-2.0')
  const [value] = (await loadModel(join(folder, 'again')).predict(['good film'])).values
  expect(Math.abs(value! - 1500)).toBeLessThan(1000)
  writeFileSync(join(folder, 'stars.csv'), `text,stars\n${lines.map(([, text], row) => `${text},${1.5 + (row % 4)}`).join('\n')}\n`)
  await tutti(...'run --model values --data stars.csv --task values --steps 2 --out stars'.split(' '))
  expect(readRun(join(folder, 'stars')).summary.finalMetric).toBeLessThan(5)
})

it('teaches a language model the texts of a file without a target', async () => {
  const { stdout, stderr } = await tutti('run', '--model', tinyGpt2, ...'--data reviews.csv --steps 3 --out continued'.split(' '))
  expect(stdout, stderr).toMatch(/^perplexity /m)
  expect(stderr).toContain('no licence found')
})

it('reads a .txt file line by line, with its commas', async () => {
  writeFileSync(join(folder, 'lines.txt'), 'one, two\n\n12\nthree, four, five\n')
  const { stderr } = await tutti('run', '--model', tinyGpt2, ...'--data lines.txt --steps 1 --out lines'.split(' '))
  expect(readRun(join(folder, 'lines')).config.rows, stderr).toBe(3)
})

it('says that other classes need a new head, and finds a column of a file without a header by its number', async () => {
  writeFileSync(join(folder, 'bare.tsv'), `${lines.map(([id, text], row) => [row % 2, id, text].join('\t')).join('\n')}\n`)
  const flags = '--data bare.tsv --target 0 --text 2 --steps 1 --out bare'.split(' ')
  const { exitCode, stderr } = await tutti('run', '--model', tinyEncoder('distilbert'), ...flags)
  expect(exitCode, stderr).toBe(0)
  expect(stderr).toContain("gets a new head, because its classes are 'bad', 'good', 'fine'")
})

it('asks for the folder of a file of weights', async () => {
  const { stderr } = await tutti('predict', join(tinyEncoder(), 'model.safetensors'), 'reviews.csv')
  expect(stderr).toContain('has only the weights of a model')
  expect(stderr).toContain(`(pass ${tinyEncoder()})`)
})

it.each([
  [['--data', 'reviews.csv', '--adapt', '8'], /--adapt: needs a trained model/],
  [['--data', 'reviews.csv', '--model', tinyEncoder(), '--text', 'review'], /expected one of id, text, price, got review/],
  [['--data', 'reviews.csv', '--model', 'owner/name', '--max-tokens', '9'], /write hf:owner\/name/],
  [['--data', 'reviews.csv', '--model', tinyEncoder(), '--max-tokens', '99'], /--max-tokens is out of range — expected 3 to 40/],
])('refuses %j in one line', async (flags, message) => {
  const { exitCode, stderr } = await tutti('run', ...flags)
  expect(exitCode).toBeGreaterThan(0)
  expect(stderr.trim().split('\n').at(-1)).toMatch(message)
})

it('fine-tunes MiniLM on real news stories', { timeout: 300_000 }, async ({ skip }) => {
  const name = 'sentence-transformers/all-MiniLM-L6-v2'
  if (!(await hasData('r8')) || !(await hasHubModel(name))) skip()
  const [file] = (await whereIs('r8')).paths
  const flags = '--target 0 --rows 400 --max-tokens 16 --epochs 2 --learning-rate 0.0002 --workers 2 --out news'.split(' ')
  const { exitCode, stderr } = await tutti('run', '--model', `hf:${name}`, '--data', file!, ...flags)
  expect(exitCode, stderr).toBe(0)
  expect(stderr).toMatch(/^model hf:sentence-transformers\/all-MiniLM-L6-v2, commit [0-9a-f]{7}, licence apache-2.0$/m)
  const { summary, config } = readRun(join(folder, 'news'))
  // The largest class has half of the rows.
  expect(summary.finalMetric).toBeGreaterThan(0.7)
  expect(readFileSync(join(folder, 'news', 'command.json'), 'utf8')).toContain(`${name}@${config.origin!.commit}`)
})
