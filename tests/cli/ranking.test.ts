import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeAll, expect, it, vi } from 'vitest'
import { autofit, data, load } from '../../dist/index.js'
import { slow } from '../slow.ts'
import { tutti } from './run-command.ts'
import { serve } from './start-server.ts'

const folder = mkdtempSync(join(tmpdir(), 'tutti-ranking-'))
const at = (name: string): string => join(folder, name)
function write(name: string, lines: readonly string[]): string {
  writeFileSync(at(name), `${lines.join('\r\n')}\r\n`)
  return at(name)
}
async function json(...args: string[]) {
  const { exitCode, stdout, stderr } = await tutti(...args, '--json')
  expect(exitCode, stdout + stderr).toBe(0)
  return JSON.parse(stdout)
}

// The queries are unsorted, and float64 cannot tell their ids apart.
const hits = Array.from({ length: 1200 }, (_, row) => {
  const match = ((row * 37) % 101) / 101
  return { query: `9007199254740993${10 + (row % 40)}`, match, noise: row % 7, grade: Math.floor(4 * match) }
})
const table = write('hits.csv', ['query,match,noise,grade', ...hits.map((hit) => Object.values(hit).join())])
const lines = hits.map(({ query, match, noise, grade }) => `${grade} qid:${query} 1:${match} 2:${noise} #docid = a:1`)
const libsvm = write('hits.txt', ['# the hits of one day', ...lines])
const ridge = ['--task', 'ranking', '--estimator', 'ridge', '--force']
const model = at('model')
const few = [
  { query: 'a', match: 0.1, noise: 0 },
  { query: 'b', match: 0.5, noise: 0 },
  { query: 'a', match: 0.9, noise: 0 },
]
const ranksOf = (predictions: readonly object[]) => predictions.map((each) => (each as { rank: number }).rank)

let fit: { baseline: object }
beforeAll(async () => {
  fit = await json('fit', table, ...ridge, '--within', 'query', '--out', model)
})
afterEach(() => vi.unstubAllEnvs())

it('scores held-out queries, and shows them on request', async () => {
  expect(fit).toMatchObject({ task: 'ranking', queries: 8, testRows: 240, ndcg10: expect.closeTo(1), verdict: { code: 'better' } })
  await json('evaluate', model, table, '--save-rows', '--out', at('queries'))
  expect(readFileSync(at('queries/report.html'), 'utf8')).toMatch(/NDCG@10.*The worst queries.*9007199254740993\d\d/s)
})

it.each(['', '2000'])('reads qid of LIBSVM, with TUTTI_SCRATCH_ABOVE=%s', async (bytes) => {
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', bytes)
  expect((await json('fit', libsvm, ...ridge, '--out', at('qid'))).baseline).toEqual(fit.baseline)
  expect(await json('evaluate', at('qid'), libsvm, '--out', at('scores'))).toMatchObject({ queries: 40, ndcg10: expect.closeTo(1) })
})

it("reads the query sizes of LightGBM's files", async () => {
  const bare = lines.map((line) => line.replace(/qid:\d+/, ''))
  write('rank.train.query', Array(60).fill('20'))
  expect((await json('fit', write('rank.train', bare), ...ridge, '--out', at('sizes'))).queries).toBe(12)
})

it('gives the same ranks in a file, a script and a request', async () => {
  const file = write('few.json', [JSON.stringify(few)])
  const { predictions } = await json('predict', model, file)
  expect(predictions[0]).toEqual({ kept: { query: 'a' }, values: [expect.any(Number)], rank: 2 })
  expect(ranksOf(predictions)).toEqual([2, 1, 1])
  const loaded = await load(model)
  expect(ranksOf(await loaded.predictRows(few))).toEqual([2, 1, 1])
  expect(ranksOf(await loaded.predictRows(few.map(({ query: _, ...row }) => row)))).toEqual([3, 2, 1])
  const { child, post } = await serve(model)
  try {
    expect(ranksOf((await post(few)).predictions)).toEqual([2, 1, 1])
    expect((await post([...few, { match: 1, noise: 1 }])).status).toBe(400)
  } finally {
    child.kill()
  }
})

it('ranks queries that are spread over the splits of several workers', slow, async () => {
  const alone = await tutti('predict', model, table, '--keep-all')
  expect(alone.stdout).toMatch(/^query,match,noise,grade,score,rank\n/)
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', '2000')
  expect((await tutti('predict', model, table, '--keep-all', '--workers', '2')).stdout).toBe(alone.stdout)
})

it('resumes a search in a script, whose reader took the grades for classes', slow, async () => {
  const rows = await data.readFile(table, { target: 'grade', keys: ['query'] })
  const options = { task: 'ranking', within: 'query', estimators: ['ridge'], trials: 3, workers: 2 } as const
  const stop = new AbortController()
  await expect(autofit(rows, { ...options, out: at('stopped'), signal: stop.signal, onProgress: () => stop.abort() })).rejects.toThrow()
  const best = await autofit(rows, { ...options, resume: at('stopped') })
  expect(best.testScores!['ndcg10']).toBeCloseTo(1)
  expect(await (await load(at('stopped'))).predictRows(few)).toEqual(await best.model.predictRows(few))
})

it.each([
  [[table], /has no queries.*--within/],
  [[table, '--within', 'query', '--task', 'values'], /add --task ranking/],
  [[table, '--within', 'query', '--split', 'last'], /holds out random queries/],
  [[table, '--within', 'query', '--weight', 'noise'], /weight: it does not apply/],
  [[libsvm, '--estimator', 'k-means'], /needs a regressor/],
  [[write('gap.libsvm', ['1 qid:1 1:1', '0 1:2'])], /line 2: the line has no query/],
  [[write('gap.csv', ['q,x,y', 'a,1,1', ',2,0']), '--within', 'q'], /row 1 of gap.csv, counted from 0, has no query/],
  [[write('one.libsvm', ['1 qid:1 1:1', '0 qid:1 1:2'])], /got one query/],
])('refuses bad input, case %#', async (args, message) => {
  const { exitCode, stderr } = await tutti('fit', ...ridge, ...args, '--out', at('bad'))
  expect([exitCode, stderr]).toEqual([2, expect.stringMatching(message)])
})

it('asks the same if the targets count the rows of each query', async () => {
  const counted = write('counted.csv', [
    'query,match,y',
    ...hits.map(({ query, match }, row) => `${query},${match},${1 + Math.floor(row / 40)}`),
  ])
  expect((await tutti('fit', counted, ...ridge, '--within', 'query', '--out', at('counted'))).stderr).toContain('may be a position')
})

it('asks whether a position is better if it is lower, and then puts it first', async () => {
  const places = write('places.csv', [
    'query,match,noise,position',
    ...hits.map((hit) => [hit.query, hit.match, hit.noise, 9 - hit.grade].join()),
  ])
  const command = ['fit', places, ...ridge, '--within', 'query', '--out', at('places')]
  expect((await tutti(...command)).stderr).toContain('add --better lower')
  expect(await json(...command, '--better', 'lower')).toMatchObject({ ndcg10: expect.closeTo(1), verdict: { code: 'better' } })
  expect(await json('evaluate', at('places'), places, '--out', at('places-scores'))).toMatchObject({ ndcg10: expect.closeTo(1) })
  expect(ranksOf(await (await load(at('places'), { kind: 'ranking' })).predictRows(few))).toEqual([2, 1, 1])
})
