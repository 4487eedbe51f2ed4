/** Steps, memory, the start, whole commands and generation on one GPU, next to PyTorch and JAX. See README.md. */
import { spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { TuttiError } from 'tutti'
import type { BenchContext, BenchReport, BenchRow } from '../../dist/experiments/bench/bench.js'
import { chosenJobs, type Job, nameOf, sidesOf } from './jobs.ts'
import { resultRows } from './result-rows.ts'
import { logFolder, runJobs } from './run-jobs.ts'
import { readSettings } from './settings.ts'
import type { Outcome } from './side-process.ts'

export const threads = 'as each side chooses'

let known: Readonly<Record<string, string>> = {}

/** The GPU, its driver and the baselines. */
export const versions = (): Readonly<Record<string, string>> => known

/** Measures all chosen rows, even if an interrupted call has kept some. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const settings = readSettings(context.quick)
  const { baselinesFile } = settings
  const earlier = baselinesFile === undefined ? undefined : (JSON.parse(readFileSync(baselinesFile, 'utf8')) as BenchReport)
  const gpu = gpuFacts()
  if (!context.quick && !gpu)
    throw new TuttiError('CONFIG', 'bench: nvidia-smi finds no GPU — expected one of NVIDIA (add --quick to run tiny sizes without)')
  if (earlier && earlier.versions['gpu'] !== gpu?.['gpu'])
    throw new TuttiError('CONFIG', `bench: ${baselinesFile} is from another GPU — expected ${gpu?.['gpu']}, got ${earlier.versions['gpu']}`)
  const ofBaselines = Object.entries(earlier?.versions ?? {}).filter(([name]) => baselineLibraries.includes(name))
  known = { ...gpu, ...Object.fromEntries(ofBaselines), ...(context.quick && { sizes: 'tiny' }) }

  const started = performance.now()
  const log = (line: string): void => context.log(`${((performance.now() - started) / 1000).toFixed(0).padStart(3)} s  ${line}`)
  log(`the logs are in ${logFolder()}`)
  const jobs = chosenJobs(settings)
  const outcomes = new Map<string, Outcome>()
  const isPending = (job: Job): boolean => settings.sides.includes(job.side) && !outcomes.has(nameOf(job))
  for await (const { job, outcome } of runJobs(jobs, settings, log)) {
    outcomes.set(nameOf(job), outcome)
    known = { ...known, ...outcome.versions }
    const ours: Job = { ...job, side: 'tutti' }
    const baselines = job.side === 'tutti' ? sidesOf(job.of, job.kind).flatMap((side) => (side === 'tutti' ? [] : { ...job, side })) : [job]
    for (const baseline of baselines) {
      if (isPending(ours) || isPending(baseline)) continue
      for (const row of resultRows(baseline, outcomes.get(nameOf(ours)), outcomes.get(nameOf(baseline)), earlier?.rows ?? [])) {
        if (row.ratio !== null) log(`=> ${rowText(row)}`)
        yield row
      }
    }
  }
}

const baselineLibraries = ['torch', 'torchvision', 'transformers', 'peft', 'jax', 'optax']

/** Undefined without a GPU. */
function gpuFacts(): Record<string, string> | undefined {
  const query = ['--query-gpu=name,driver_version', '--format=csv,noheader']
  const { status, stdout } = spawnSync('nvidia-smi', query, { encoding: 'utf8', timeout: 30_000 })
  if (status !== 0) return undefined
  const [gpu, driver] = stdout.split('\n')[0].split(', ')
  return { gpu, driver }
}

function rowText({ case: name, ours, peer, unit, peerName, ratio, note }: BenchRow): string {
  const [own, theirs] = [ours, peer!].map((value) => Number(value.toPrecision(4)))
  return `${name}: ${own} ${unit}, ${peerName} ${theirs}, ratio ${ratio!.toFixed(2)}${note ? ` (${note})` : ''}`
}
