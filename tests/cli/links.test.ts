import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeAll, expect, it } from 'vitest'
import { autofit, data, load } from '../../dist/index.js'
import { rng } from '../../src/base/rng.ts'
import { slow } from '../slow.ts'
import { tutti } from './run-command.ts'
import { serve } from './start-server.ts'

const folder = mkdtempSync(join(tmpdir(), 'tutti-links-'))
const at = (name: string): string => join(folder, name)
function write(name: string, rows: readonly (readonly unknown[])[]): string {
  writeFileSync(at(name), `# a graph\n${rows.map((row) => row.join('\t')).join('\n')}\n`)
  return at(name)
}
async function json(...args: string[]) {
  const { exitCode, stdout, stderr } = await tutti(...args, '--json')
  expect(exitCode, stdout + stderr).toBe(0)
  return JSON.parse(stdout)
}

const random = rng(1)
// Friends are in the same one of 15 clubs.
const friends = Array.from({ length: 1100 }, (_, row) => [0, 1].map(() => `<club ${row % 15}> ${random.integer(20)}`))
const [old, later] = [write('old.txt', friends.slice(0, 1000)), write('later.txt', friends.slice(1000))]
const linear = ['--task', 'links', '--estimator', 'logistic-regression', '--force']
const model = at('model')
const pairs = [friends[0], ['<club 1> 1', '<club 2> 1'], ['<club 1> 1', 'a stranger']]

let fit: { rocAuc: number }
beforeAll(async () => {
  fit = await json('fit', old, ...linear, '--out', model)
})

it('scores held-out and later edges, and shows pairs on request', async () => {
  expect(fit).toMatchObject({ task: 'links', verdict: { code: 'better' } })
  expect(fit.rocAuc).toBeGreaterThan(0.85)
  const scores = await json('evaluate', model, later, '--save-rows', '--out', at('scores'))
  expect(readFileSync(at('scores/report.html'), 'utf8')).toMatch(/ROC AUC.*Missed links.*&[^;]+;club/s)
  expect(scores.rocAuc).toBeGreaterThan(0.85)
  expect(scores.notes.join()).toContain('a known or repeated edge')
})

it('refuses to score a graph with other names', async () => {
  const { stderr } = await tutti('evaluate', model, write('other.txt', [[1, 2]]), '--out', at('none'))
  expect(stderr).toContain('most nodes of other.txt are unknown')
})

it('finds nothing in a random graph', async () => {
  const edges = await data.readEdges(Array.from({ length: 3000 }, () => [random.integer(500), random.integer(500)]))
  const { testScores } = await autofit(edges, { task: 'links', estimator: 'logistic-regression', refit: false })
  expect(Math.abs(testScores!['rocAuc'] - 0.5)).toBeLessThan(0.06)
})

it('gives the same scores in a file, a script and a request', async () => {
  const loaded = await load(model, { kind: 'links' })
  const scores = (await loaded.predictRows(pairs, { onNote() {} })).map(({ prediction }) => prediction as number)
  expect(scores.map(Math.round)).toEqual([1, 0, 0])
  const expected = scores.map((score) => ({ values: [score] }))
  expect((await json('predict', model, write('pairs.txt', pairs), '--workers', '2')).predictions).toMatchObject(expected)
  const { child, post } = await serve(model)
  try {
    expect((await post(pairs.map(([source, target]) => ({ source, target })))).predictions).toEqual(expected)
    expect((await post([{ source: 1, target: null }])).status).toBe(400)
  } finally {
    child.kill()
  }
})

it('suggests new links within the club', async () => {
  const links = await (await load(model, { kind: 'links' })).suggest('<club 3> 0', { top: 2 })
  expect(links.map(({ node, score }) => node.startsWith('<club 3>') && score < 1)).toEqual([true, true])
  const { stdout, stderr } = await tutti('predict', model, write('nodes.txt', [['<club 3> 0'], ['a stranger']]), '--top', '2')
  expect(stdout).toBe(links.map(({ node, score }) => `<club 3> 0,${node},${score}\n`).join(''))
  expect(stderr).toContain('no link is suggested for 1 node')
})

it('resumes a search on two workers', slow, async () => {
  const edges = await data.readEdges(old)
  const options = { task: 'links', estimators: ['logistic-regression'], trials: 3, workers: 2 } as const
  const stop = new AbortController()
  await expect(autofit(edges, { ...options, out: at('stopped'), signal: stop.signal, onProgress: () => stop.abort() })).rejects.toThrow()
  const best = await autofit(edges, { ...options, resume: at('stopped') })
  expect(best.testScores!['rocAuc']).toBeGreaterThan(0.85)
  expect(await (await load(at('stopped'), { kind: 'links' })).suggest('<club 3> 0')).toEqual(await best.model.suggest('<club 3> 0'))
})

const fitting = ['fit', old, ...linear, '--out', at('bad')]

it.each([
  [[...fitting, '--target', '1'], /--target does not apply to a list of edges/],
  [[...fitting, '--rows', '5'], /too few edges/],
  [[...fitting, '--estimator', 'ridge'], /needs a classifier/],
  [[...fitting, '--save', at('links.onnx')], /cannot be written as ONNX/],
  [['evaluate', model, old, '--out', at('scores')], /has no new edges/],
  [['predict', model, later, '--keep-all'], /--keep-all does not apply/],
  [['explain', model], /a model of links/],
])('refuses bad input, case %#', async (args, message) => {
  const { exitCode, stderr } = await tutti(...args)
  expect([exitCode, stderr]).toEqual([2, expect.stringMatching(message)])
})
