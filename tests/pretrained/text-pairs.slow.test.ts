/** The commands on prompts with answers, on conversations, and on the two texts of a reranker. */
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { describe, expect, it } from 'vitest'
import { data, load, runWorkload } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { serve } from '../cli/start-server.ts'
import { tempFolder } from '../temp-folder.ts'

const root = tempFolder('text-pairs')
const tiny = (name: string): string => join(import.meta.dirname, '../golden/pretrained', name)
const golden = (name: string) => JSON.parse(readFileSync(tiny(name), 'utf8'))

function write(name: string, rows: readonly Record<string, unknown>[]): string {
  const names = Object.keys(rows[0])
  const field = (cell: unknown): string => `"${(typeof cell === 'string' ? cell : JSON.stringify(cell)).replaceAll('"', '""')}"`
  const lines = name.endsWith('.csv')
    ? [names, ...rows.map((row) => Object.values(row).map(field))]
    : rows.map((row) => JSON.stringify(row))
  const columnData = names.map((column) => ({ name: column, data: rows.map((row) => row[column]) }))
  writeFileSync(join(root, name), name.endsWith('.parquet') ? Buffer.from(parquetWriteBuffer({ columnData })) : `${lines.join('\n')}\n`)
  return join(root, name)
}

async function json(...args: string[]) {
  const { exitCode, stdout, stderr } = await tutti(...args, '--json')
  expect(exitCode, stdout + stderr).toBe(0)
  return JSON.parse(stdout)
}

const textsOf = ({ predictions }: { predictions: { text: string }[] }) => predictions.map(({ text }) => text)
const evaluate = (...args: string[]) => json('evaluate', ...args, '--out', join(root, 'report.html'))
const repeated = <Row>(rows: readonly Row[]): Row[] => Array(10).fill(rows).flat()
const pairs = Object.entries({ 'cat\n': 'null', 'dog\n': 'wow' }).map(([prompt, completion]) => ({ prompt, completion }))
const answers = pairs.map(({ completion }) => completion)
const distinct = Array.from({ length: 10 }, (_, row) => ({ prompt: `cat ${row}`, completion: `a dog ${row}` }))
const chats = pairs.map(({ prompt, completion }) => ({
  messages: Object.entries({ user: prompt, assistant: completion }).map(([role, content]) => ({ role, content })),
}))

async function run(name: string, file: string, ...flags: string[]): Promise<string> {
  await json('run', '--data', file, '--steps', '120', '--learning-rate', '0.02', ...flags, '--out', join(root, name))
  return join(root, name)
}

describe('a language model', () => {
  it.each(Object.entries({ pairs, chats }))('learns %s, and reads them from every format', async (name, rows) => {
    const out = await run(name, write(`${name}.jsonl`, repeated<Record<string, unknown>>(rows)), '--model', tiny('llama'), '--workers', '2')
    const scores = new Set<number>()
    for (const file of ['new.jsonl', 'new.csv', 'new.parquet'].map((each) => write(name + each, rows))) {
      expect(textsOf(await json('predict', out, file)), file).toEqual(answers)
      const { perplexity, tokens, exactMatch } = await evaluate(out, file, '--generate')
      expect({ tokens, exactMatch }).toEqual({ tokens: name === 'pairs' ? 9 : 11, exactMatch: 1 })
      scores.add(perplexity)
    }
    expect(scores.size).toBe(1)
    expect(textsOf(await json('predict', out, write('one.jsonl', rows.slice(1))))).toEqual(['wow'])
    await json('run', '--resume', out, '--steps', '121')
  })

  const layouts = {
    alpaca: pairs.map(({ prompt, completion }) => ({ instruction: 'say', input: prompt, output: completion })),
    system: pairs.map(({ prompt, completion }) => ({ system: prompt, prompt: 'say', completion })),
    shareGpt: pairs.map(({ prompt, completion }) => ({
      conversations: Object.entries({ human: prompt, gpt: completion }).map(([from, value]) => ({ from, value })),
    })),
  }

  it.each(Object.entries(layouts))('learns the layout %s from all its columns', async (name, rows) => {
    const out = await run(name, write(`${name}.jsonl`, repeated<Record<string, unknown>>(rows)), '--model', tiny('llama'))
    for (const file of ['new.jsonl', 'new.csv', 'new.parquet'].map((each) => write(name + each, rows))) {
      expect(textsOf(await json('predict', out, file)), file).toEqual(answers)
      expect(await evaluate(out, file, '--generate'), file).toMatchObject({ exactMatch: 1 })
    }
    const model = await load(out, { kind: 'network' })
    expect(await model.predictRows(rows)).toEqual(answers.map((prediction) => ({ prediction })))
    expect((await model.predict(rows)).texts).toEqual(answers)
  })

  it('learns all of a few repeated rows', async () => {
    const rows = ['cat', 'dog', 'sun', 'sea'].map((word) => ({ prompt: `${word}\n`, completion: word[2] }))
    const out = join(root, 'few')
    const flags = ['--model', tiny('llama'), '--steps', '120', '--learning-rate', '0.02', '--out', out]
    const { stdout, stderr } = await tutti('run', '--data', write('few.jsonl', repeated(rows)), ...flags)
    expect(stdout + stderr).toContain('gets no score')
    expect(stdout + stderr).not.toMatch(/perplexity/i)
    expect(textsOf(await json('predict', out, write('asked.jsonl', rows)))).toEqual(['t', 'g', 'n', 'a'])
  })

  it('refuses several columns of text in an unknown layout', async () => {
    const file = write(
      'preferences.jsonl',
      distinct.map(({ prompt, completion }) => ({ prompt, chosen: completion, rejected: 'no' })),
    )
    const flags = ['run', '--data', file, '--model', tiny('llama'), '--steps', '1', '--out', join(root, 'preferences')]
    expect((await tutti(...flags)).stderr).toContain('has several columns of text')
    expect(await tutti(...flags, '--text', 'chosen')).toMatchObject({ exitCode: 0 })
  })

  it('evaluate cuts generated answers at --tokens', async () => {
    const [out, file] = [join(root, 'pairs'), write('cut.jsonl', pairs)]
    expect(await evaluate(out, file, '--generate', '--tokens', '3')).toMatchObject({ exactMatch: 0.5 })
    expect((await tutti('evaluate', out, file, '--tokens', '3')).stderr).toContain('add --generate')
  })

  it('answers in scripts and over HTTP, and exports its template', async () => {
    const out = join(root, 'chats')
    const { messages } = chats[1]
    const model = await load(out, { kind: 'network' })
    const { child, post } = await serve(out)
    try {
      for (const rows of [['dog\n'], [{ prompt: 'dog\n' }], { messages }, messages.slice(0, 1), [messages]]) {
        expect(await model.predictRows(rows as never)).toEqual([{ prediction: 'wow' }])
        expect((await model.predict(rows as never)).texts).toEqual(['wow'])
        expect(textsOf(await post(rows))).toEqual(['wow'])
      }
    } finally {
      child.kill()
    }
    const withTools = (tools: unknown) => model.predict(data.fromRecords([{ messages, tools }] as never, { target: 'none' }))
    expect((await withTools([{ name: 'bark' }])).texts).toEqual(['wow'])
    await expect(withTools('bark')).rejects.toThrow('the tools cannot be read')
    expect(textsOf(await json('predict', out, '--input', 'user: dog\n\nassistant: w', '--no-template'))).toEqual(['ow'])
    await json('export', out, '-o', `${out}-python/`, '--base', tiny('llama'))
    expect(readFileSync(`${out}-python/chat_template.jinja`, 'utf8')).toBe(model.table.text!.chat!.template)
  })

  it('learns the answers of a dataset', async () => {
    const model = await load(tiny('gpt2'), { kind: 'network' })
    const learned = async (rows: readonly object[], options = {}) =>
      (await runWorkload(data.fromRecords(rows as never, { missingValues: [], ...options }), { model, until: { steps: 1 } })).model
    for (const rows of [pairs, chats]) expect((await learned(repeated<object>(rows), { target: 'none' })).table.text?.answers).toBe(true)
    expect((await learned(distinct)).table.text?.answers).toBe(true)
    expect((await learned(repeated(pairs))).classes).toEqual(answers)
  })

  const moods = distinct.map(({ prompt }, row) => ({ prompt, completion: row % 2 ? ' good' : ' bad' }))
  it.each([
    ['classes', moods, [], { classes: ['bad', 'good'] }],
    ['values', distinct.map(({ prompt }, row) => ({ prompt, completion: row / 8 })), [], {}],
    ['sentences', distinct, [], { answers: true }],
    ['classes as texts', moods, ['--task', 'text'], { answers: true }],
  ])('learns %s from --target completion', async (name, rows, flags, expected) => {
    const out = await run(name, write('target.jsonl', rows), '--model', tiny('gpt2'), '--target', 'completion', ...flags, '--steps', '1')
    const { classes, table } = await load(out, { kind: 'network' })
    expect({ classes, answers: table.text!.answers }).toEqual(expected)
  })

  it.each(Object.entries({ answers: distinct, texts: distinct.map(({ completion: text }) => ({ text })) }))(
    'is scored on the first %s with --rows',
    async (_, all) => {
      const { tokens, perplexity } = await evaluate(tiny('gpt2'), write('first.jsonl', all.slice(0, 3)))
      expect(await evaluate(tiny('gpt2'), write('all.jsonl', all), '--rows', '3')).toMatchObject({ rows: 3, tokens, perplexity })
    },
  )

  it('exports no template after --no-template', async () => {
    const base = join(root, 'with-template')
    const template = '{% for message in messages %}{{ message.content }}{% endfor %}'
    cpSync(tiny('llama'), base, { recursive: true })
    writeFileSync(join(base, 'chat_template.jinja'), template)
    writeFileSync(
      join(base, 'tokenizer_config.json'),
      JSON.stringify({ ...golden('llama/tokenizer_config.json'), chat_template: template }),
    )
    const out = await run('plain', write('plain.jsonl', distinct), '--model', base, '--no-template', '--steps', '1')
    await json('export', out, '-o', `${out}-python/`, '--base', base)
    expect(existsSync(`${out}-python/chat_template.jinja`)).toBe(false)
    expect((await load(`${out}-python`, { kind: 'network' })).table.text!.chat).toBeUndefined()
  })

  it.each([
    [[{ messages: "[{'role': 'user'}]" }], [], /messages cannot be read.*json.dumps/],
    [[{ a: 'x', b: 'y', c: 'z' }], ['--task', 'text'], /name them with --text and --target/],
    [[{ prompt: 'x', completion: '' }], [], /has no answers/],
    [chats, ['--no-template'], /--no-template: does not apply/],
  ])('refuses %j', async (rows, flags, error) => {
    const { stderr } = await tutti('run', '--model', tiny('gpt2'), '--data', write('bad.csv', rows), ...flags, '--out', join(root, 'bad'))
    expect(stderr).toMatch(error)
  })
})

it('a table of pairs trains a translator', async () => {
  const sentences = { 'A dog runs.': 'Ein Hund läuft.', 'Two cats, asleep!': 'Zwei Katzen, 眠る!' }
  const rows = Object.entries(sentences).map(([en, de]) => ({ de, en, id: 'x' }))
  const flags = ['--text', 'en', '--target', 'de', '--task', 'text', '--steps', '60', '--learning-rate', '0.003']
  const out = await run('translator', write('sentences.csv', repeated(rows)), ...flags)
  expect(textsOf(await json('predict', out, write('new.csv', rows)))).toEqual(Object.values(sentences))
  expect((await evaluate(out, join(root, 'new.csv'))).bleu).toBeCloseTo(100)
  expect(await json('run', '--resume', out, '--steps', '61')).not.toHaveProperty('bleu')
  await run('scored', join(root, 'sentences.csv'), ...flags, '--split', 'random')
  expect((await json('run', '--resume', join(root, 'scored'), '--steps', '61')).bleu).toBeCloseTo(100)
  await run('further', join(root, 'sentences.csv'), '--model', out, '--steps', '1')
})

it('a reranker gives the scores of transformers, and is fine-tuned and exported', async () => {
  const expected = golden('chat.json').pairs as { pair: string[]; logits: number[] }[]
  const rows = expected.map(({ pair: [query, passage] }, at) => ({ passage, query, label: at % 2 ? 'yes' : 'no' }))
  const [model, flags] = [tiny('bert-classifier'), ['--text', 'query,passage', '--max-tokens', '12']]
  for (const file of ['hits.csv', 'hits.jsonl']) {
    const { predictions } = await json('predict', model, write(file, rows), ...flags, '--values')
    expect(predictions).toEqual(expected.map(({ logits }) => ({ values: logits.map((logit) => expect.closeTo(logit, 4)) })))
  }
  const out = await run('reranker', write('graded.csv', repeated(rows)), '--model', model, '--target', 'label', ...flags, '--steps', '2')
  expect((await evaluate(out, join(root, 'graded.csv'), '--target', 'label')).rows).toBe(40)
  expect((await tutti('predict', out, '--input', 'film')).stderr).toMatch(/reads two texts/)
  await json('export', out, '-o', `${out}-python/`, '--base', model)
})

const imported = golden('onnx-text.json') as { name: string; prompts: string[]; answer: string; greedy: number[][]; perplexity: number }[]

it.each(imported)('$name computes as in transformers, and learns pairs', async ({ name, prompts, answer, greedy, perplexity }) => {
  const model = await load(tiny(name), { kind: 'network' })
  expect([...(await model.predict(prompts, { tokens: 6, temperature: 0, batchSize: 2 })).values]).toEqual(greedy.flat())
  const rows = prompts.map((prompt) => ({ prompt, completion: answer }))
  expect((await evaluate(tiny(name), write('known.jsonl', rows))).perplexity).toBeCloseTo(perplexity, 2)
  const sounds = pairs.with(0, { prompt: 'cat', completion: 'mia' })
  const out = await run(name, write('pairs.csv', repeated(sounds)), '--model', tiny(name))
  expect(textsOf(await json('predict', out, write('new.csv', sounds)))).toEqual(['mia', 'wow'])
  expect((await tutti('export', out, '-o', `${out}-python/`, '--base', tiny(name))).stderr).toMatch(/--names hugging-face/)
})
