import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { release, slow } from '../slow.ts'
import { tutti } from './run-command.ts'
import { startCommand } from './start-command.ts'

const customers = fileURLToPath(new URL('../../examples/customers.csv', import.meta.url))
const fit = ['fit', '--data', customers, '--target', 'stays']
const folder = (): string => join(mkdtempSync(join(tmpdir(), 'tutti-best-')), 'run')
const long = { ...slow, timeout: 240_000 }

describe('tutti fit without one estimator', () => {
  it('prints a leaderboard, and writes a model that predicts and explains', long, async () => {
    const out = folder()
    const { exitCode, stdout } = await tutti(...fit, '--trials', '7', '--out', out)
    expect(exitCode).toBe(0)
    expect(stdout).toMatch(/model +log loss +± std +accuracy +fit +predict/)
    for (const name of ['\\* \\w', '  baseline', '  mlp', '  hist-gradient-boosting']) expect(stdout).toMatch(new RegExp(`^${name}`, 'm'))
    expect(stdout).toContain('fitted again, on all')
    expect(readFileSync(join(out, 'report.html'), 'utf8')).toContain('hist-gradient-boosting')
    expect(existsSync(join(out, 'checkpoint'))).toBe(false)
    const labels = async (model: string): Promise<string[]> =>
      (await tutti('predict', join(out, model), customers)).stdout.split('\n').map((line) => /\b(yes|no)\b/.exec(line)?.[1] ?? '')
    const predicted = await labels('model.safetensors')
    expect(predicted).toContain('yes')
    expect(await labels('model.onnx')).toEqual(predicted)
    expect((await tutti('explain', out, customers)).stdout).toContain('calls')
  })

  it('compares only the listed estimators, by the given metric', long, async () => {
    const flags = ['--estimator', 'gaussian-nb, decision-tree', '--metric', 'roc-auc', '--no-ensemble', '--json', '--out', folder()]
    const result = JSON.parse((await tutti(...fit, ...flags)).stdout)
    expect(result).toMatchObject({ estimator: 'gaussian-nb', metric: { name: 'ROC AUC', better: 'higher' }, tried: 2 })
    expect(result.leaderboard.map(({ name }: { name: string }) => name)).toEqual(['gaussian-nb', 'decision-tree', 'baseline'])
    expect(JSON.parse(readFileSync(result.scores, 'utf8')).leaderboard).toEqual(result.leaderboard)
  })

  it('removes the leaderboard of an earlier search with --force', long, async () => {
    const out = folder()
    await tutti(...fit, '--estimator', 'gaussian-nb', '--trials', '1', '--out', out)
    expect(existsSync(join(out, 'leaderboard.json'))).toBe(true)
    await tutti(...fit, '--estimator', 'gaussian-nb', '--out', out, '--force')
    expect(existsSync(join(out, 'leaderboard.json'))).toBe(false)
  })

  it('does not call a column of free text an id', long, async () => {
    const out = folder()
    const rows = Array.from({ length: 200 }, (_, at) => `c${at},visit ${at} was really ${at % 2 ? 'great,yes' : 'cold,no'}`)
    writeFileSync(`${out}.csv`, ['id,review,liked', ...rows].join('\n'))
    const { stderr } = await tutti('fit', '--data', `${out}.csv`, '--estimator', 'logistic-regression', '--trials', '1', '--out', out)
    expect(stderr).toMatch(/only identifies the rows: id \(--/)
  })

  it('shows the best score so far, and resumes after Ctrl-C', { ...long, ...release }, async () => {
    const out = folder()
    const command = startCommand([
      ...fit,
      '--estimator',
      'logistic-regression,random-forest',
      '--trials',
      '20',
      '--minutes',
      '0.6',
      '--out',
      out,
    ])
    await command.says(/best log loss 0\.[0-5]/)
    command.child.kill('SIGINT')
    expect(await command.ended).toBe(130)
    expect(command.stdout()).toContain('baseline')
    expect(command.stderr()).toContain(`continue with: tutti fit --resume ${out}`)
    const resumed = await tutti('fit', '--resume', out, '--json')
    expect(JSON.parse(resumed.stdout).accuracy).toBeGreaterThan(0.7)
  })

  it('resumes one estimator that was killed after it was saved', { ...long, ...release }, async () => {
    const out = folder()
    // So many trees keep the command busy with scoring and refitting until the signal arrives.
    const command = startCommand([...fit, '--estimator', 'random-forest', '--set', 'nEstimators=1500', '--out', out])
    await command.says('if you stop now, continue with --resume')
    command.child.kill('SIGKILL')
    expect(await command.ended).toBe(137)
    expect(JSON.parse((await tutti('fit', '--resume', out, '--json')).stdout).accuracy).toBeGreaterThan(0.7)
  })

  it.each([
    [['--estimator', 'svm,forest'], "unknown estimator 'forest'"],
    [['--estimator', 'svm,k-means'], 'k-means does not learn classes'],
    [['--estimator', ','], "unknown estimator ''"],
    [['--metric', 'r2'], 'r2 does not score classes'],
    [['--minutes', '0'], '--minutes'],
  ])('rejects %j in one line', async (flags, message) => {
    const { exitCode, stderr } = await tutti(...fit, ...flags, '--out', folder())
    expect(exitCode).toBe(2)
    expect(stderr).toContain(message)
  })
})
