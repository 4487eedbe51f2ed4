import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { describe, expect, it } from 'vitest'
import { runCli } from '../../dist/cli/program.js'
import { loadPretrained, nn, TrainedModel } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { hasHubModel } from '../hub.ts'
import { tempFolder } from '../temp-folder.ts'
import { farthest, reviews, tinyEncoder } from './tiny-encoders.ts'
import { tinyGpt2 } from './tiny-gpt2.ts'

const folder = tempFolder('predict-texts')
const [bert, classifier] = [tinyEncoder(), tinyEncoder('bert-classifier')]

function file(name: string, content: string | Uint8Array): string {
  writeFileSync(join(folder, name), content)
  return join(folder, name)
}

interface Printed {
  readonly kept?: Record<string, string>
  readonly text: string
  readonly values: number[]
  readonly classes: { class: string; probability: number }[]
}

async function predictions(...args: string[]): Promise<Printed[]> {
  const { exitCode, stdout, stderr } = await tutti('predict', ...args, '--json')
  expect(exitCode, stderr + stdout).toBe(0)
  return (JSON.parse(stdout) as { predictions: Printed[] }).predictions
}

const texts = ['good, very good film', 'bad, bad', '', 'None, 1984']
const lines = file('lines.txt', `${texts.join('\r\n')}\r\n`)
const table = file('table.csv', `id,review,n\n${texts.map((text, row) => `00${row},"${text}",1\n`).join('')}`)

describe('tutti predict with a model that reads texts', () => {
  it('gives workers the model, and gets the same answers', async () => {
    for (const args of [
      [bert, table, '--text', 'review', '--keep', 'id', '--max-tokens', '4'],
      [classifier, lines, lines],
    ])
      expect(await predictions(...args, '--workers', '2')).toEqual(await predictions(...args))
  })

  it('embeds on MPI as in one thread', async () => {
    expect(await predictions(bert, lines, lines, '--fabric', 'mpi', '--workers', '2')).toEqual(await predictions(bert, lines, lines))
  })

  it('writes one column for each dimension, and keeps the order of rows across blocks', async () => {
    const rows = reviews(600)
    const [input, output] = [file('reviews.csv', `id,text\n${rows.map(({ id, text }) => `${id},${text}\n`).join('')}`), file('out.csv', '')]
    const { stderr, stdout } = await tutti('predict', bert, input, '--keep', 'id', '-o', output)
    expect(stderr).toContain('model bert, licence apache-2.0')
    expect(stdout).toContain('600 predictions')
    const { shape, values } = await (await loadPretrained(bert)).predict(rows.map(({ text }) => text))
    const [header, ...cells] = readFileSync(output, 'utf8')
      .trim()
      .split('\n')
      .map((line) => line.split(','))
    expect(header).toEqual(['id', ...Array.from({ length: shape[1]! }, (_, dim) => `value${dim}`)])
    expect(cells.map(([id]) => id)).toEqual(rows.map(({ id }) => id))
    expect(
      farthest(
        cells.flatMap((row) => row.slice(1).map(Number)),
        values,
      ),
    ).toBeLessThan(1e-4)
  })

  it('keeps all columns of lines and of tables', async () => {
    expect((await predictions(bert, lines, '--keep-all')).map(({ kept }) => kept)).toEqual(texts.map((text) => ({ text })))
    expect((await predictions(bert, table, '--text', 'review', '--keep-all'))[1]!.kept).toEqual({ id: '001', review: texts[1], n: '1' })
  })

  it.each([
    ['lines', [lines]],
    ['packed lines', [file('packed.txt.gz', gzipSync(texts.join('\n')))]],
    ['one column with bare commas', [file('single.csv', `sentence\n${texts.map((text) => text || '""').join('\n')}\n`)]],
    ['a column by name', [table, '--text', 'review']],
    ['a column by number', [file('bare.csv', texts.map((text) => `1,"${text}"\n`).join('')), '--text', '1', '--no-header']],
    ['JSON Lines', [file('rows.jsonl', texts.map((text) => `${JSON.stringify({ tags: ['a'], text: text || null })}\n`).join(''))]],
    ['--input', texts.flatMap((text) => ['--input', text])],
  ])('reads %s', async (_, args) => {
    const { values } = await (await loadPretrained(bert)).predict(texts)
    expect(
      farthest(
        (await predictions(bert, ...args)).flatMap((row) => row.values),
        values,
      ),
    ).toBeLessThan(1e-4)
  })

  it('names classes, and finds the column of training in a run folder', async () => {
    const model = await loadPretrained(classifier, { textColumn: 'review' })
    const run = join(folder, 'run')
    mkdirSync(run)
    model.save(join(run, 'model.onnx'))
    writeFileSync(join(run, 'config.json'), '{}')
    const found = await predictions(run, table, '--top', '2', '--keep', 'id')
    expect(found.map(({ classes }) => classes[0]!.class)).toEqual((await model.predict(texts)).labels)
    expect(found.map(({ kept, classes }) => [kept, classes.length])).toEqual(texts.map((_, row) => [{ id: `00${row}` }, 2]))
    // Two of the four tokens mark the start and the end.
    const { values } = await model.predict(['good film'])
    for (const from of [run, classifier]) {
      const [cut] = await predictions(from, '--input', 'good film is very bad', '--max-tokens', '4', '--values')
      expect(farthest(cut!.values, values)).toBeLessThan(1e-4)
    }
  })

  it('quotes generated text, and passes no control character to a terminal', async () => {
    const prompts = Array.from({ length: 40 }, (_, row) => 'abcdefghijklmnopqrst'.slice(row % 20, 2 + (row % 20) + row / 20))
    const flags = [file('prompts.txt', prompts.join('\n')), '--tokens', '9', '--temperature', '50', '--top-k', '39', '--seed', '3']
    const made = (await (await loadPretrained(tinyGpt2)).predict(prompts, { tokens: 9, temperature: 50, topK: 39, seed: 3 })).texts!
    for (const special of ['"', ',', '\n', '\x1b']) expect(made.join('')).toContain(special)
    expect((await predictions(tinyGpt2, ...flags)).map(({ text }) => text)).toEqual(made)
    await tutti('predict', tinyGpt2, ...flags, '-o', join(folder, 'made.csv'))
    const quoted = made.map((text) => `"${text.replaceAll('"', '""')}"\n`)
    expect(readFileSync(join(folder, 'made.csv'), 'utf8')).toBe(`continuation\n${quoted.join('')}`)
    for (const format of [[], ['--json']]) {
      const shown: string[] = []
      const stdout = { isTTY: true, write: (text: string) => shown.push(text) }
      expect(
        await runCli(['predict', tinyGpt2, ...flags, ...format], { stdout, stderr: { write: () => true }, endNow: process.exit }),
      ).toBe(0)
      for (const code of ['\x1b', '\\u001b']) expect(shown.join('')).not.toContain(code)
    }
  })

  it('continues prompts with a fine-tuned model, which has learned where its texts end', async () => {
    const stories = file(
      'stories.csv',
      `id,story\n${reviews(400)
        .map(({ id }, row) => `${id},${row % 2 ? 'hello world' : 'the quick fox'}\n`)
        .join('')}`,
    )
    const run = join(folder, 'stories')
    await tutti('run', '--model', tinyGpt2, '--data', stories, '--text', 'story', '--epochs', '15', '--learning-rate', '0.01', '--out', run)
    const made = await predictions(run, file('starts.csv', 'id,story\n1,the q\n2,hel\n'), '--temperature', '0')
    expect(made).toEqual([{ text: 'uick fox' }, { text: 'lo world' }])
  })

  it('exports a pretrained model, which then predicts the same', async () => {
    const saved = join(folder, 'gpt2.onnx')
    expect((await tutti('export', tinyGpt2, '-o', saved)).exitCode).toBe(0)
    expect(await predictions(saved, lines)).toEqual(await predictions(tinyGpt2, lines))
    expect((await tutti('explain', saved)).stderr).toMatch(/^tutti: explain: gpt2 is not supported — .* got one that reads texts.*\n$/)
  })

  it('says that transformers cannot load the safetensors of a pretrained model', async () => {
    const { exitCode, stderr } = await tutti('export', tinyGpt2, '-o', join(folder, 'gpt2.safetensors'), '--names', 'hugging-face')
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining('transformers cannot load this file')])
  })

  const plain = join(folder, 'plain.onnx')
  const mlp = nn.mlp([1, 1], 'plain')
  new TrainedModel(mlp, Object.fromEntries(mlp.parameters.map(({ name }) => [name, Float32Array.of(1)]))).save(plain)

  it.each([
    [['predict', bert], 'expected a file after the model'],
    [['predict', bert, table, '--keep', 'review'], 'expected one column, got id, review, n (name it with --text)'],
    [['predict', bert, table, '--text', 'reviw'], "did you mean 'review'?"],
    [['predict', bert, lines, '--keep', 'id'], 'lines.txt has no columns'],
    [['predict', bert, file('header.csv', 'text\n')], 'there are no rows in header.csv'],
    [['predict', bert, lines, '--input', 'a'], '--input replaces the files'],
    [['predict', bert, lines, '--top', '1'], '--top does not apply to bert'],
    [['predict', bert, lines, '--top-k', '3'], '--top-k does not apply to bert'],
    [['predict', bert, lines, '--scale', '2'], '--scale does not apply to bert'],
    [['predict', bert, lines, '--max-tokens', '999'], '--max-tokens is out of range'],
    [['predict', tinyGpt2, lines, '--values'], '--values does not apply to gpt2'],
    [['predict', tinyGpt2, lines, '--tokens', '99'], '--tokens is too large'],
    [
      ['predict', tinyGpt2, file('long.txt', `${'a\n'.repeat(17)}${'a'.repeat(40)}`)],
      'in row 17 of long.txt, counted from 0 (set --max-tokens to 32',
    ],
    [['predict', plain, table, '--seed', '1'], '--seed does not apply to plain'],
    [['explain', 'hf:owner/name'], 'tutti import hf:owner/name -o model.onnx'],
    [['play', bert], 'got a pretrained model'],
  ])('refuses in one line, case %#', async (args, message) => {
    const { exitCode, stderr } = await tutti(...args)
    expect(exitCode).toBe(2)
    expect(stderr.trimEnd().split('\n').at(-1)).toContain(message)
  })

  it('classifies texts with a model from the hub', { timeout: 300_000 }, async ({ skip }) => {
    const name = 'distilbert/distilbert-base-uncased-finetuned-sst-2-english'
    if (!(await hasHubModel(name))) skip()
    const { stdout, stderr } = await tutti('predict', `hf:${name}`, '--input', 'a quiet, moving film', '--input', 'dull and slow')
    expect(stderr).toContain('licence apache-2.0')
    expect(stdout).toMatch(/^POSITIVE,0\.99\d+\nNEGATIVE,0\.99\d+\n$/)
  })
})
