/** Six kinds of system meet four changes of their hosts, which share no folder. `MATRIX=all` runs every combination. */
import { writeFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { runWhole, type WorkloadOptions } from '../../dist/experiments/workloads/run.js'
import { optim, type RunRecord, schedule } from '../../dist/index.js'
import { kill } from '../failures/processes.ts'
import { releaseUnless } from '../slow.ts'
import { ClusterRun, hostsWith, isChosen, libraries, threeWorkers } from './cluster-run.ts'
import { learnedDistance } from 'tutti/systems'

interface Case {
  readonly flags: string
  /** The same as options. */
  readonly options?: WorkloadOptions
  /** The steps that the run takes at least before the change, and again at its end. */
  readonly steps: number
  /** The changes after which the run goes back to a periodic checkpoint. After the others, it repeats at most one step. */
  readonly goesBack?: readonly Change[]
  /** What it has in common with an unbroken run. */
  readonly keeps: 'model' | 'score' | 'nothing'
}

const changes = {
  'a killed process': { kind: 'lost', workersBefore: 3, workers: 3, lostHosts: [] },
  'the killed host of rank 0': { kind: 'lost', workersBefore: 3, workers: 2, lostHosts: ['10.77.0.1'] },
  'a cut link': { kind: 'lost', workersBefore: 3, workers: 2, lostHosts: ['10.77.0.2'] },
  'an added host': { kind: 'grown', workersBefore: 2, workers: 3, lostHosts: [], repeatedSteps: 0 },
} as const
type Change = keyof typeof changes

const network = {
  flags: '--workload mlp/waveform --global-batch-size 48 --schedule constant --learning-rate 0.001 --momentum 0.9 --steps 10000000',
  options: { train: { globalBatchSize: 48, schedule: schedule.constant(), optimizer: optim.sgd({ learningRate: 0.001, momentum: 0.9 }) } },
  steps: 200,
}
const cases: Readonly<Record<string, Case>> = {
  bsp: { ...network, keeps: 'model' },
  diloco: { ...network, keeps: 'score', goesBack: ['a killed process'] },
  fsdp: { ...network, keeps: 'model', goesBack: ['a killed process', 'the killed host of rank 0', 'a cut link'] },
  'gbt-hist': { flags: '--workload boosting/waveform --rows 2000 --steps 100000', options: { rows: 2000 }, steps: 3, keeps: 'model' },
  'automl-random': {
    flags: '--workload tune/waveform --rows 120 --set candidates=1000 --steps 100000',
    options: { rows: 120, systemOptions: { candidates: 1000 } },
    steps: 4,
    keeps: 'score',
  },
  'rl-impala': {
    flags: '--workload rl/cart-pole --steps 100000000 --evaluate-every 2000',
    steps: 2000,
    keeps: 'nothing',
    goesBack: ['the killed host of rank 0'],
  },
}

const usual = [
  'Open MPI 5, bsp, a cut link',
  'the installed MPI, diloco, the killed host of rank 0',
  'the installed MPI, fsdp, an added host',
  'Open MPI 5, gbt-hist, the killed host of rank 0',
  'the installed MPI, automl-random, the killed host of rank 0',
  'Open MPI 5, rl-impala, a killed process',
]

/** Finishes a stopped run in this process, and compares it with an unbroken run of the same length. */
async function expectSameResult({ config, summary }: RunRecord, resume: string, { options, steps, keeps }: Case): Promise<void> {
  const same = { ...options, system: config.system, fabric: 'virtual', workers: 3, until: { steps: summary.steps + steps } } as const
  const finished = await runWhole(config.workload, { ...same, resume })
  expect(finished.summary.status).toBe('done')
  if (keeps === 'nothing') return
  const unbroken = await runWhole(config.workload, same)
  expect(finished.summary.finalMetric).toBeCloseTo(unbroken.summary.finalMetric as number, 1)
  if (keeps === 'model') expect(learnedDistance(finished, unbroken)).toBeLessThan(1e-3)
}

describe.each(libraries)('with %s', { timeout: 240_000 }, (library) => {
  const pairs = Object.keys(cases).flatMap((system) => Object.keys(changes).map((change) => [system, change as Change] as const))
  for (const [system, change] of pairs)
    it.runIf(isChosen(library, usual.includes(`${library}, ${system}, ${change}`)))(
      `${system} continues after ${change}`,
      releaseUnless(['bsp, a cut link', 'automl-random, the killed host of rank 0'].includes(`${system}, ${change}`)),
      async () => {
        const given = cases[system] as Case
        // The driver needs a fourth host to outlive that of rank 0.
        const driver = change === 'the killed host of rank 0' ? 3 : 0
        const hosts = hostsWith(library, Math.max(3, driver + 1))
        const list = (count: number) => writeFileSync(hosts.localOf(0, 'hosts.txt'), hosts.addresses.slice(0, count).join('\n'))
        list(2)
        const least = `--min-workers ${changes[change].workers}`
        const spread = change === 'an added host' ? '--hosts-from hosts.txt' : `${threeWorkers(hosts)} ${least}`
        const run = new ClusterRun(hosts, `--system ${system} ${given.flags} ${spread}`, { driver })
        const goesBack = given.goesBack?.includes(change)
        await run.passes(given.steps)
        if (goesBack) await run.until(() => run.savedStep > 0)

        const before = run.step
        expect(await run.worker(0)).toMatchObject({ rank: 0 })
        if (change === 'a killed process') kill(await run.worker(1))
        if (change === 'the killed host of rank 0') hosts.kill(0)
        if (change === 'a cut link') hosts.cut(1)
        if (change === 'an added host') list(3)
        await run.command.says(`continuing with ${changes[change].workers} workers`)
        await run.passes(Math.max(before, run.step))
        const record = await run.stop()

        expect(record.summary.restarts).toMatchObject([changes[change]])
        const { step = 0, repeatedSteps } = record.summary.restarts?.[0] ?? {}
        expect(step).toBeGreaterThanOrEqual(before)
        expect(repeatedSteps).toBeLessThan(goesBack ? step : 2)
        await expectSameResult(record, run.dir, given)
      },
    )
})
