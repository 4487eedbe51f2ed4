/** Which trained heads stay, texts with several labels, and a new language model. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { load } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { tempFolder } from '../temp-folder.ts'
import { changedFiles, reviews, tinyEncoder } from './tiny-encoders.ts'

const folder = tempFolder('heads')
const at = (name: string): string => join(folder, name)

function write(name: string, lines: readonly string[]): string {
  writeFileSync(at(name), `${lines.join('\n')}\n`)
  return at(name)
}

async function json(...args: string[]) {
  const { exitCode, stdout, stderr } = await tutti(...args, '--json')
  expect(exitCode, stdout + stderr).toBe(0)
  return JSON.parse(stdout)
}

const outputsOf = async (path: string) => [...(await (await load(path, { kind: 'network' })).predict(['a good film'])).values]

describe('a trained head', () => {
  const texts = reviews(60).map(({ text }, row) => `${text} ${row}`)

  async function tuned(name: string, base: string, labels: readonly string[]): Promise<string> {
    const table = write(`${name}.csv`, ['text,label', ...texts.map((text, row) => `"${text}",${labels[row % labels.length]}`)])
    await json('run', '--data', table, '--model', base, '--steps', '1', '--learning-rate', '1e-9', '--out', at(name))
    return at(name)
  }

  it.each(['numbers', 'capitals'])('stays if the labels are the %s of its classes', async (form) => {
    const base = tinyEncoder('bert-classifier')
    const { classes } = await load(base, { kind: 'network' })
    const labels = classes!.map((name, place) => (form === 'numbers' ? String(place) : String(name).toUpperCase()))
    const run = await tuned(form, base, labels)
    expect((await load(run, { kind: 'network' })).classes).toEqual(labels)
    expect(await outputsOf(run)).toEqual((await outputsOf(base)).map((value) => expect.closeTo(value, 4)))
  })

  it('stays if it gives one score for the labels 0 and 1', async () => {
    const classifier = await load(tinyEncoder('bert-classifier'), { kind: 'network' })
    classifier.replaceHead(1, 5).save(at('scorer.onnx'))
    const run = await tuned('scores', at('scorer.onnx'), ['0', '1'])
    expect(await outputsOf(run)).toEqual([expect.closeTo((await outputsOf(at('scorer.onnx')))[0]!, 4)])
    expect(await json('evaluate', run, at('scores.csv'))).toMatchObject({ target: 'label', rows: 60, rocAuc: expect.any(Number) })
  })

  it('gives several labels if its settings say so', async () => {
    const base = changedFiles(folder, 'bert-classifier', { 'config.json': { problem_type: 'multi_label_classification' } })
    const [{ probabilities }] = await (await load(base)).predictRows(['a good film'])
    expect(Object.values(probabilities!)).toEqual((await outputsOf(base)).map((logit) => expect.closeTo(1 / (1 + Math.exp(-logit)), 5)))
  })
})

describe('several labels in one cell', () => {
  const rows = Array.from({ length: 300 }, (_, row) => {
    const [a, b] = [(row * 37) % 101, (row * 53) % 97]
    return { a, b, topics: ['any', ...(a > 50 ? ['grain'] : []), ...(b > 48 ? ['wheat'] : [])] }
  })
  const files = {
    'bars.csv': ['a,b,topics', ...rows.map(({ a, b, topics }) => `${a},${b},${topics.join('|')}`)],
    'pandas.csv': ['a,b,topics', ...rows.map(({ a, b, topics }) => `${a},${b},"['${topics.join("', '")}']"`)],
    'lists.jsonl': rows.map((row) => JSON.stringify(row)),
  }

  it.each(Object.entries(files))('are learned, predicted and scored in %s', async (name, lines) => {
    const [table, run] = [write(name, lines), at(`of-${name}`)]
    await json('run', '--data', table, '--target', 'topics', '--steps', '200', '--out', run)
    const answers = await (await load(run)).predictRows([
      { a: 90, b: 5 },
      { a: 90, b: 90 },
    ])
    expect(answers.map(({ labels }) => labels)).toEqual([
      ['any', 'grain'],
      ['any', 'grain', 'wheat'],
    ])
    expect((await json('evaluate', run, table)).f1).toBeGreaterThan(0.95)
  })

  it('are learned by a text model, whose export says so', async () => {
    const lines = reviews(60).map(({ text, label }, row) => JSON.stringify({ text: `${text} ${row}`, topics: row % 3 ? [label] : [] }))
    await json(
      'run',
      '--data',
      write('texts.jsonl', lines),
      '--model',
      tinyEncoder('bert-classifier'),
      '--steps',
      '2',
      '--out',
      at('texts'),
    )
    await json('export', at('texts'), '-o', `${at('exported')}/`, '--base', tinyEncoder('bert-classifier'))
    const config = JSON.parse(readFileSync(at('exported/config.json'), 'utf8'))
    expect(config.problem_type).toBe('multi_label_classification')
    expect(Object.values(config.id2label)).toEqual([...new Set(reviews(60).map(({ label }) => label))].sort())
  })

  it('stop an estimator, unless each combination is to be a class', async () => {
    const fit = ['fit', write('fit.csv', files['bars.csv']), '--estimator', 'decision-tree', '--out', at('fit')]
    expect((await tutti(...fit)).stderr).toContain('has lists of labels')
    expect((await json(...fit, '--task', 'classes')).accuracy).toBeGreaterThan(0.9)
  })
})

it('trains a new language model on a plain text, also after a resume', async () => {
  const verse = ['First, the "owl":', 'who, who?', '', 'Then, the fox: hush!', '']
  const text = write('plays.txt', Array(200).fill(verse).flat())
  await json('run', '--data', text, '--task', 'text', '--max-tokens', '32', '--steps', '20', '--out', at('plays'))
  await json('run', '--resume', at('plays'), '--steps', '150')
  const { predictions } = await json('predict', at('plays'), '--input', 'First, the', '--temperature', '0', '--tokens', '20')
  expect(predictions[0].text).toContain(' "owl":\nwho, who?\n\nThen, the fox')
  expect((await json('evaluate', at('plays'), text, '--out', at('plays.html'))).perplexity).toBeLessThan(1.5)
})

it.each([
  ['label', false, 'marked as bad'],
  ['history', [['Hello', 'Hi']], 'earlier turns'],
])('does not learn answers without their column %s', async (column, cell, message) => {
  const table = write(`${column}.jsonl`, Array(10).fill(JSON.stringify({ prompt: 'cat', completion: 'a dog', [column]: cell })))
  expect((await tutti('run', '--data', table, '--model', tinyEncoder('llama'), '--out', at(column))).stderr).toContain(message)
})
