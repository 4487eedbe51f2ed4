/** Like entrances.test.ts, for the models whose answer is not one class or value of a table. */
import { describe, expect, it } from 'vitest'
import { wav, write, writeRecordings } from '../media/made-up.ts'
import { slow } from '../slow.ts'
import { entrancesOf, type Outcome, plain, type Row, rowFiles } from './entrances.ts'

const { at, csv, jsonLines, made } = rowFiles('entrances-of-tasks')
const report = ['--out', at('scores.html')]
const rowsOf = (length: number, rowAt: (n: number) => Row): Row[] => Array.from({ length }, (_, n) => rowAt(n))
const saidIn = ({ error, notes }: Outcome): string => error ?? notes!.join()

/** Expects one outcome from the library, the server and `tutti predict`. */
async function agreed({ library, served, predicted }: ReturnType<typeof entrancesOf>, rows: readonly Row[]): Promise<Outcome> {
  const expected = await library(rows)
  expect(await served(rows), 'serve').toEqual(expected)
  expect(await predicted(jsonLines(rows)), 'predict').toEqual(expected)
  return expected
}

describe('a network with several labels', slow, () => {
  const people = rowsOf(100, (n) => ({
    age: 20.5 + ((n * 7) % 40),
    region: ['north', 'south'][n % 2],
    old: +((n * 7) % 40 > 19),
    cold: 1 - (n % 2),
  }))
  const entrances = entrancesOf(() => made('labels', 'run', '--data', csv(people, 'people.csv'), '--target', 'old,cold', '--steps', '30'))
  const good = { age: 25, region: 'north', old: 0, cold: 1 }
  const { age, ...ageless } = good

  it.each<[string, Row, Row | undefined, RegExp]>([
    ['another letter case', { ...ageless, Age: age }, good, /^$/],
    ['an unused list', { ...good, tags: ['a'] }, good, /^$/],
    ['an absent key', ageless, undefined, /column age is absent/],
    ['a new category and a huge number', { ...good, region: 'moon', age: 6700 }, undefined, /'moon'.*age is far outside/],
    ['a misspelled key', { ...ageless, aeg: age }, undefined, /rename aeg to age/],
  ])('treats %s alike', async (_, row, clean, said) => {
    const outcome = await agreed(entrances, [good, row])
    expect(saidIn(outcome)).toMatch(said)
    const { error, notes = [], loss } = await entrances.run('evaluate', jsonLines([good, row]))
    expect(error ? plain(error.message) : notes).toEqual(outcome.error ?? outcome.notes)
    if (clean) expect(loss).toBeCloseTo((await entrances.run('evaluate', csv([good, clean]))).loss, 6)
  })
})

describe('a translator', slow, () => {
  const pairs = rowsOf(40, (n) => ({ en: `one ${n % 7} cat`, de: `eine ${n % 7} Katze` }))
  const flags = ['--task', 'text', '--target', 'de', '--steps', '2']
  const entrances = entrancesOf(() => made('translator', 'run', '--data', csv(pairs, 'pairs.csv'), ...flags), 3)
  const good = pairs[0]!
  const evaluate = (row: Row) => entrances.run('evaluate', jsonLines([good, row]), '--tokens', '3', ...report)

  it.each<[string, Row, string, RegExp]>([
    ['another letter case', { EN: 'one cat', de: 'eine' }, 'one cat', /^$/],
    ['a row with only its answer', { de: 'eine' }, '', /1 of 2 rows lacks en/],
    ['a long text', { en: 'one cat '.repeat(99), de: 'eine' }, 'one cat '.repeat(50), /reads only the first \d+ tokens/],
  ])('treats %s alike', async (_, row, text, said) => {
    const outcome = await agreed(entrances, [good, row])
    expect(saidIn(outcome)).toMatch(said)
    expect(outcome.answers).toEqual((await entrances.library([good['en'], text])).answers)
    const { notes = [], perplexity } = await evaluate(row)
    expect([notes, perplexity]).toEqual([outcome.notes, (await evaluate({ en: text, de: 'eine' })).perplexity])
  })
})

describe('a language model', slow, () => {
  const entrances = entrancesOf(
    () => made('writer', 'run', '--model', 'tests/golden/pretrained/gpt2', '--data', texts(), '--steps', '1'),
    3,
  )
  const texts = () =>
    csv(
      rowsOf(40, (n) => ({ text: `one ${n} cat and a dog` })),
      'texts.csv',
    )

  it.each<[Row, RegExp]>([
    [{ Text: 'a b' }, /^$/],
    [{ id: 2 }, /1 of 2 rows lacks text/],
  ])('treats %j alike', async (row, said) => {
    const rows = [{ text: 'a b' }, row]
    const outcome = await agreed(entrances, rows)
    expect(saidIn(outcome)).toMatch(said)
    expect((await entrances.run('evaluate', jsonLines(rows), ...report)).notes ?? []).toEqual(outcome.notes)
  })
})

describe('a ranking', slow, () => {
  const hits = rowsOf(200, (n) => ({ query: `q${n % 20}`, match: (n % 37) / 37, grade: Math.floor((n % 37) / 10) }))
  const flags = ['--task', 'ranking', '--within', 'query', '--estimator', 'ridge']
  const entrances = entrancesOf(() => made('ranking', 'fit', csv(hits, 'hits.csv'), ...flags))
  const ranksIn = ({ answers }: Outcome) => (answers as Row[]).map(({ rank }) => rank)

  it('finds the query and the grade in another letter case', async () => {
    const rows = [
      { query: 'tea', match: 0.2, grade: 0 },
      { Query: 'tea', Match: 0.9, Grade: 3 },
      { query: 'milk', match: 0.1, grade: 1 },
    ]
    const outcome = await agreed(entrances, rows)
    expect([ranksIn(outcome), outcome.notes]).toEqual([[2, 1, 1], []])
    expect(await entrances.run('evaluate', jsonLines(rows), ...report)).toMatchObject({ ndcg10: 1 })
  })

  it('says that rows without a query form one', async () => {
    const outcome = await agreed(entrances, [{ match: 0.2 }, { match: 0.9 }])
    expect([ranksIn(outcome), outcome.notes]).toEqual([[2, 1], [expect.stringContaining('ranked as one query')]])
  })
})

describe('a model of links', slow, () => {
  const edges = rowsOf(400, (n) => ({ source: `n${15 * (n % 4) + ((n * 7) % 15)}`, target: `n${15 * (n % 4) + ((n * n) % 13)}` }))
  const entrances = entrancesOf(() =>
    made('links', 'fit', csv(edges, 'edges.csv'), '--task', 'links', '--estimator', 'logistic-regression'),
  )
  const good = { source: 'n1', target: 'n20' }

  it('reads another letter case, and names an unknown node', async () => {
    expect(await agreed(entrances, [good, { Source: 'n1', TARGET: 'n20' }])).toEqual(await entrances.library([good, good]))
    expect(saidIn(await agreed(entrances, [good, { ...good, target: 'new' }]))).toContain('not in the graph')
  })

  it.each<Row>([{ target: 'n20' }, { ...good, target: ['n20'] }, { ...good, target: null }])('refuses %j', async (row) => {
    const rows = [good, row]
    expect((await entrances.library(rows)).error).toContain('row 1')
    expect(await entrances.served(rows)).toEqual(await entrances.library(rows))
    expect((await entrances.predicted(jsonLines(rows))).error).toContain('line 2: a node is missing')
  })
})

// tests/cli/applications.test.ts sends the content of recordings, images and clips to the server.
describe('a model of recordings', slow, () => {
  const { library, predicted, run } = entrancesOf(() => made('words', 'run', '--data', writeRecordings(at('spoken'), 20), '--steps', '2'))

  it('reads another letter case, and names a silent recording', async () => {
    const [silent, loud] = [0, 0.5].map((level) =>
      write(at(`${level}.wav`), wav(Array.from({ length: 2000 }, (_, n) => level * Math.sin(n)))),
    )
    const rows = [{ path: loud }, { Path: silent }]
    const { answers, notes } = await library(rows)
    expect(notes).toEqual([expect.stringMatching(/^these recordings are silent.* \S+\/0\.wav$/)])
    const labelled = rows.map((row, n) => ({ ...row, sentence: (answers as Row[])[n]!['prediction'] }))
    expect(await predicted(jsonLines(rows))).toMatchObject({ answers: labelled.map(({ sentence }) => ({ prediction: sentence })), notes })
    expect(await run('evaluate', jsonLines(labelled), ...report)).toMatchObject({ accuracy: 1, notes })
  })
})
