/** The interrupted runs, the comparison and the suite that 0.4.0 wrote can be continued. */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, expect, it, vi } from 'vitest'
import { readRun, train } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { slow } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { like } from './like.ts'
import { experiments, runs } from './programs/0.4.0/runs.ts'
import { agentSpec } from './programs/0.4.0/agent.ts'
import { systemRuns } from './programs/0.4.0/systems.ts'
import { tutti as tuttiIn } from './record.ts'

const folder = fileURLToPath(new URL('./0.4.0/', import.meta.url))
const scratch = tempFolder('released')
const json = (...path: string[]) => JSON.parse(readFileSync(join(...path), 'utf8'))
afterEach(() => void vi.unstubAllEnvs())

/** Copies a folder of the release, without the results that a command must write again. */
function copyOf(name: string): string {
  const copy = mkdtempSync(join(scratch, 'copy-'))
  cpSync(join(folder, name), copy, { recursive: true })
  rmSync(join(copy, 'results.json'), { force: true })
  return copy
}

async function succeed(...args: string[]): Promise<void> {
  const { exitCode, stderr } = await tutti(...args)
  expect(exitCode, stderr).toBe(0)
}

/** The paths of all fields, such as `.cases.cells.label`. */
function fieldsOf(value: unknown, path = ''): string[] {
  if (typeof value !== 'object' || value === null) return [path]
  return [path, ...Object.entries(value).flatMap(([key, each]) => fieldsOf(each, Array.isArray(value) ? path : `${path}.${key}`))]
}

it.each(Object.entries(runs))('%s resumes, and learns what the release learns', async (name, run) => {
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', '0')
  const { learned, steps, resumedAt } = json(folder, 'resumed.json')[name]
  const out = copyOf(`interrupted/${name}`)
  const values = await run(folder, { out, resume: out })
  expect(readRun(out).summary).toMatchObject({ status: 'done', steps, resumedAt })
  // The gradients of asp arrive in any order.
  if (name === 'asp') expect(Math.hypot(...values.map((value, at) => value - learned[at]))).toBeLessThan(0.3)
  else expect(values).toEqual(like(learned, 3))
})

it('tutti fit resumes on rows from the disk, and scores the rows that the release held out', slow, async () => {
  vi.stubEnv('TUTTI_SCRATCH_ABOVE', '0')
  const out = copyOf('interrupted/held-out')
  cpSync(join(folder, '../0.3.0/customers.csv'), join(scratch, 'customers.csv'))
  const { steps } = readRun(out).summary
  expect(await tuttiIn(`fit --resume ${basename(out)} --json`, scratch)).toMatchObject(json(folder, 'held-out.json'))
  expect(readRun(out).summary).toMatchObject({ status: 'done', resumedAt: steps })
})

it.each(systemRuns)('%s continues from its checkpoint, to about the score of the release', slow, async (system, run) => {
  const { finalMetric, ...counts } = json(folder, 'checkpoints.json')[system]
  const { summary } = await run({ out: join(scratch, system), resume: copyOf(`checkpoints/${system}`) })
  expect(summary).toMatchObject({ status: 'done', ...counts })
  // The items of mf-nomad take other routes, so its error may be lower.
  if (system === 'mf-nomad') expect(summary.finalMetric! / finalMetric).toBeLessThan(1.05)
  else expect(summary.finalMetric! / finalMetric).toBeCloseTo(1, 1)
})

it('rl-gorila continues with the defaults of the release, which did not depend on the workers', slow, async () => {
  const { summary, config } = await train({ ...agentSpec, until: { steps: 200 }, resume: copyOf('checkpoints/rl-gorila') })
  expect(summary).toMatchObject({ status: 'done', steps: 200, resumedAt: 104 })
  expect(config.systemOptions).toMatchObject({ capacity: 50_000, explorationSteps: 10_000 })
})

it('a resumed comparison keeps its runs, and the fields of its results', async () => {
  const out = copyOf('comparison')
  await succeed('compare', '--resume', out)
  const before = json(folder, 'comparison/results.json')
  const after = json(out, 'results.json')
  expect(after.rows).toEqual(like(before.rows.map(({ checkpoint: _, ...row }: Record<string, unknown>) => row)))
  expect(after.cases[0].cells).toEqual(like(before.cases[0].cells))
  // Only a decided verdict has these fields, and the rules for deciding may change.
  const lasting = fieldsOf(before).filter((path) => !/\.(leader|winner|ahead\.\w+)$/.test(path))
  const present = new Set(fieldsOf(after))
  expect(lasting.filter((path) => !present.has(path))).toEqual([])
})

it('the report of a suite has the stored runs', async () => {
  const out = copyOf('suite')
  await succeed('suite', 'report', out)
  const before = json(folder, 'suite/results.json')
  const after = json(out, 'results.json')
  expect(after).toMatchObject({ form: before.form, preset: 'smoke', rows: before.rows })
  expect(Object.keys(after)).toEqual(expect.arrayContaining(Object.keys(before)))
})

it('a continued suite repeats no run', slow, async () => {
  const out = copyOf('suite')
  await succeed(...experiments.suite.split(' '), '--out', out)
  expect(json(out, 'results.json').rows).toMatchObject(json(folder, 'suite/results.json').rows)
})
