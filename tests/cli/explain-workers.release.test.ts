import { appendFileSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { tutti } from './run-command.ts'

const dir = mkdtempSync(join(tmpdir(), 'tutti-by-worker-'))
let runs = 0

async function trained(flags: string, ...more: string[]): Promise<string> {
  const out = join(dir, `run-${runs++}`)
  const { exitCode, stderr } = await tutti('run', ...flags.split(' '), ...more, '--fabric', 'virtual', '--out', out)
  expect(exitCode, stderr).toBe(0)
  return out
}

/** Four sites, of which one has swapped its labels. */
function sites(wrong: string): string {
  const lines = Array.from({ length: 600 }, (_, i) => {
    const [site, a, b] = [['north', 'east', 'south', 'west'][i % 4], (i * 37) % 101, (i * 53) % 97]
    return [site, a, b, a > b === (site === wrong) ? 'no' : 'yes'].join()
  })
  const file = join(dir, `${wrong}.csv`)
  writeFileSync(file, `site,a,b,ill\n${lines.join('\n')}\n`)
  return file
}

interface Explained {
  readonly score: { value: number }
  readonly base: number
  readonly rows: number
  readonly failures: unknown[]
  readonly contributions: { groups: string[]; rows: number; contribution: number }[]
}

const explain = (run: string, ...flags: string[]) => tutti('explain', run, '--by', 'worker', ...flags)
const explained = async (run: string, ...flags: string[]) => JSON.parse((await explain(run, '--json', ...flags)).stdout) as Explained

it.each([
  ['south', '--system fl-fedavg --set clients=4 --set share=1 --steps 4'],
  ['east', '--system bsp --workers 4 --steps 30'],
])('finds the wrong labels of %s after %s', async (wrong, flags) => {
  const file = sites(wrong)
  const run = await trained(`${flags} --model mlp:8 --learning-rate 0.02 --partition by-group:site`, '--data', file)
  const picture = join(dir, `${wrong}.svg`)
  const { score, base, contributions, failures } = await explained(run, '-o', picture)
  expect(failures).toEqual([])
  expect(contributions.filter(({ contribution }) => contribution < 0).map(({ groups }) => groups)).toEqual([[wrong]])
  expect(contributions.reduce((sum, { contribution }) => sum + contribution, base)).toBeCloseTo(score.value, 12)
  expect(readFileSync(picture, 'utf8')).toContain(`(${wrong})`)
  appendFileSync(file, 'west,1,2,no\n')
  expect((await explain(run)).stderr).toContain('does not match the fingerprint')
})

it('credits the workers of a run without a partition with the rows of their batches', async () => {
  const after = (steps: number) =>
    trained(`--system bsp --workers 2 --workload mlp/waveform-clients --rows 60 --global-batch-size 15 --steps ${steps}`)
  const early = await explained(await after(3))
  expect([early.rows, ...early.contributions.map(({ rows }) => rows)]).toEqual([45, 24, 21])
  const { stdout, stderr } = await explain(await after(80))
  const [first, second] = stdout.match(/(?<=^worker \d) +60 .*/gm)!
  expect(first).toBe(second)
  expect(stderr).toContain('seen by 2.0 workers')
})

it.each(['logistic-regression', 'hist-gradient-boosting --set maxIter=5 --weight w'])(
  'finds the wrong labels after a fit of %s',
  async (estimator) => {
    const [file, out] = [join(dir, 'sorted.csv'), join(dir, `run-${runs++}`)]
    const lines = Array.from({ length: 600 }, (_, i) =>
      [(i * 37) % 101, 1 + (i % 2), (i * 37) % 101 > 50 === i < 160 ? 'no' : 'yes'].join(),
    )
    writeFileSync(file, `a,w,ill\n${lines.join('\n')}\n`)
    const flags = `--estimator ${estimator} --split last:20% --workers 3 --fabric virtual --json`
    const { accuracy } = JSON.parse((await tutti('fit', file, ...flags.split(' '), '--out', out)).stdout) as { accuracy: number }
    const { score, contributions } = await explained(out)
    expect(score.value).toBe(accuracy)
    expect(contributions.map(({ contribution }) => Math.sign(contribution))).toEqual([-1, 1, 1])
    appendFileSync(file, '1,1,no\n')
    expect((await explain(out)).stderr).toContain('has changed since the fit')
  },
)

it('prints the partitions of a classical workload, and rejects flags that it cannot use', async () => {
  const run = await trained('--system lin-ols --rows 900 --workers 3')
  expect((await explain(run)).stdout.match(/^worker \d +300 +-[\d.]+ +█+/gm)).toHaveLength(3)
  await explain(run, '-o', join(dir, 'parts.csv'))
  expect(readFileSync(join(dir, 'parts.csv'), 'utf8')).toMatch(/^id,groups,rows,contribution,standardError\n0,/)
  expect((await explain(run, '--trainings', '2')).stderr).toContain('expected at least 6, got 2')
  expect((await explain(run, '--top', '2')).stderr).toContain('does not use --top')
  expect((await tutti('explain', run, '--trainings', '9')).stderr).toContain('add --by worker')
  expect((await explain(dir)).stderr).toContain('expected a folder of tutti run')
})

it.each([
  ['--system fl-secagg', 'secure aggregation'],
  ['--system km-private --workload kmeans/blobs --workers 3', 'secure aggregation'],
  ['--system fl-dp', 'differential privacy'],
  ['--system mpl --workers 2', 'no rows of their own'],
  ['--system backup --workers 3', 'which rows each worker saw'],
  ['--system fl-fedavg --set clients=1', 'expected 2 to 200, got 1'],
])('refuses a run with %s', async (flags, reason) => {
  const { exitCode, stderr } = await explain(await trained(`--workload mlp/waveform-clients --rows 200 --steps 1 ${flags}`))
  expect(stderr).toContain(reason)
  expect(exitCode).toBe(2)
})
