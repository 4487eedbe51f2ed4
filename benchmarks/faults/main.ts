import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { data, runWorkload } from 'tutti'
import { type BenchContext, type BenchRow, interleave, median, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { fabricRequirements } from '../../dist/fabric/index.js'
import { writeArrays } from '../accuracy/write-arrays.ts'
import { type Delay, delayAfter, faults, torchrun, tutti } from './delay.ts'

type WorkloadOptions = NonNullable<Parameters<typeof runWorkload>[1]>

export const threads = '2 workers with one each'

const found: Record<string, string> = {}
export const versions = () => found

const alone = { peer: null, peerName: 'nothing', ratio: null, spread: 0 }

/** Measures what a fault costs, and what it costs to be ready for one. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const { mpiProblem, namespacesProblem } = await fabricRequirements()
  if (mpiProblem !== undefined) return context.log(`faults: ${mpiProblem}`)
  const folder = mkdtempSync(join(tmpdir(), 'tutti-faults-'))
  try {
    if (namespacesProblem === undefined) yield* delayRows(context, folder)
    else context.log(`faults: the delays are left out: ${namespacesProblem}`)
    yield* savingRows(context, folder)
    yield* overheadRows(context)
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

async function* delayRows({ dir, log, quick, kept, rounds = quick ? 1 : 3 }: BenchContext, folder: string): AsyncGenerator<BenchRow> {
  const asked = ['-c', 'import numpy, sys, torch; print(sys.executable); print(torch.__version__)']
  const [python, version] = spawnSync(process.env['TUTTI_PYTHON'] || 'python3', asked, { encoding: 'utf8' }).stdout?.split('\n') ?? []
  if (version) found['torch'] = version
  if (python) writeArrays(folder, await data.load('mnist', { rows: 6000, testRows: 100 }))
  for (const fault of faults) {
    const earlier = kept.filter((row) => row.case.endsWith(fault.title))
    yield* earlier
    if (earlier.length > 0) continue
    const ours: Delay[] = []
    const theirs: number[] = []
    for (let round = 0; round < rounds; round++) {
      log(`faults: ${fault.title}, round ${round + 1} of ${rounds}`)
      ours.push(await delayAfter(fault, tutti(dir)))
      if (python) theirs.push((await delayAfter(fault, torchrun(dir, python, folder))).seconds)
    }
    const own = ours.map(({ seconds }) => seconds)
    const ratios = theirs.map((seconds, round) => seconds / (own[round] as number))
    const compared = python
      ? { peer: median(theirs), ratio: median(ratios), spread: relativeSpread(ratios) }
      : { ...alone, spread: relativeSpread(own), note: 'pip install numpy torch==2.13.0' }
    yield { case: `next step after ${fault.title}`, unit: 's', ours: median(own), ...compared, peerName: 'torchrun' }
    const repeated = Math.max(...ours.map(({ repeatedSteps }) => repeatedSteps))
    yield { case: `most repeated steps after ${fault.title}`, unit: 'steps', ours: repeated, ...alone }
  }
}

async function* savingRows({ log, quick, kept }: BenchContext, folder: string): AsyncGenerator<BenchRow> {
  for (const system of ['fsdp', 'gpipe', 'ssp']) {
    const title = `saving, ${system}`
    const measure = async (): Promise<BenchRow> => {
      log(`faults: ${title}`)
      const out = join(folder, system)
      const { summary } = await runWorkload('mlp/mnist', { system, out, fabric: 'mpi', workers: 2, ...unscored(quick ? 200 : 1500) })
      const { savingSeconds = Number.NaN, trainSeconds } = summary
      return { case: title, unit: '% of the time', ours: (100 * savingSeconds) / (savingSeconds + trainSeconds), ...alone }
    }
    yield kept.find((row) => row.case === title) ?? (await measure())
  }
}

/** Options for a network that is evaluated only after its last step. */
const unscored = (steps: number): WorkloadOptions => ({ rows: 6000, until: { steps }, train: { evaluateEvery: steps } })

async function* overheadRows({ log, quick, kept, rounds = quick ? 3 : 7 }: BenchContext): AsyncGenerator<BenchRow> {
  const lenet = unscored(quick ? 20 : 250)
  for (const [system, fabric, workload, length] of [
    ['bsp', 'mpi', 'lenet-5/mnist', lenet],
    ['bsp', 'threads', 'lenet-5/mnist', lenet],
    ['gbt-hist', 'mpi', 'boosting/waveform', { until: { steps: quick ? 5 : 25 } }],
  ] as const) {
    const title = `no fault, ${system} on ${fabric}`
    const round = (more: WorkloadOptions) => () => msPerStep(workload, { system, fabric, workers: 2, ...length, ...more })
    log(`faults: ${title}`)
    const measured = kept.find((row) => row.case === title) ?? (await interleave(round({}), round({ restarts: 0 }), rounds))
    yield { case: title, unit: 'ms a step', ...measured, peerName: 'restarts: 0' }
  }
}

/** The wall time of a step. Unlike the training time of the record, it includes saving. */
async function msPerStep(workload: string, options: WorkloadOptions): Promise<number> {
  const reports: { step: number; ms: number }[] = []
  await runWorkload(workload, options, {
    onEvent: (event) => event.type === 'step' && reports.push({ step: event.step, ms: performance.now() }),
  })
  const [first, last] = [reports[0]!, reports.at(-1)!]
  return (last.ms - first.ms) / (last.step - first.step)
}
