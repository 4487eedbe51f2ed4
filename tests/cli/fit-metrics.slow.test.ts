import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { tutti } from './run-command.ts'

const dir = mkdtempSync(join(tmpdir(), 'tutti-metrics-'))
const out = join(dir, 'run')
const long = { timeout: 240_000 }
afterAll(() => rmSync(dir, { recursive: true }))

/** Writes a table, and returns the arguments that fit it. */
function fitOf(rows: number, targetOf: (row: number) => unknown): string[] {
  const path = join(dir, 'table.csv')
  writeFileSync(path, ['x,y', ...Array.from({ length: rows }, (_, row) => `${Math.sin(row).toFixed(3)},${targetOf(row)}`)].join('\n'))
  return ['fit', path, '--target', 'y', '--workers', '1', '--out', out, '--force']
}

it('scores and names the rarer class, or that of --positive', long, async () => {
  const fit = [...fitOf(250, (row) => (row % 10 === 0 ? 'fraud' : 'ok')), '--estimator', 'gaussian-nb', '--metric', 'f1']
  for (const [flags, positive, score] of [
    [[], 'fraud', 0],
    [['--positive', 'ok'], 'ok', 18 / 19],
  ] as const) {
    expect((await tutti(...fit, ...flags)).stdout).toContain(`The F1 is that of the class '${positive}'`)
    const { metric, leaderboard } = JSON.parse(readFileSync(join(out, 'leaderboard.json'), 'utf8'))
    expect(metric).toEqual({ name: 'F1', better: 'higher', positive })
    expect(leaderboard).toContainEqual(expect.objectContaining({ kind: 'baseline', score: expect.closeTo(score, 9) }))
  }
  expect((await tutti(...fit, '--positive', 'frod')).stderr).toContain("unknown class 'frod' — expected one of fraud, ok")
})

it.each([
  [['--metric', 'rmse'], '--task values'],
  [['--estimator', 'ridge,lasso'], '--task values'],
  [['--metric', 'f1', '--positive', '5'], 'expected two classes, got 5'],
  [['--positive', '5'], 'expected two classes, got 5'],
  [['--data', 'other.csv'], 'two tables'],
])('rejects %s for ratings', async (flags, advice) => {
  const { exitCode, stderr } = await tutti(...fitOf(100, (row) => 1 + (row % 5)), ...flags)
  expect([exitCode, stderr.trim().split('\n').at(-1)]).toEqual([2, expect.stringContaining(advice)])
})

it('leaves out the estimators that are too slow for many classes', long, async () => {
  const { stdout } = await tutti(...fitOf(3000, (row) => `c${row % 300}`), '--minutes', '0.01', '--metric', 'roc-auc', '--json')
  const { leaderboard, skipped, folds } = JSON.parse(stdout)
  expect(folds).toBe(3)
  expect(leaderboard).toContainEqual(expect.objectContaining({ kind: 'baseline', score: 0.5 }))
  expect(skipped).toContainEqual({ name: 'hist-gradient-boosting', reason: expect.stringContaining('too slow for the time limit') })
})
