/** A run that loses a worker starts all workers again, and ends like an unbroken one. */
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import {
  fit as fitSystem,
  optim,
  readRun,
  type RunEvent,
  type RunRecord,
  stream,
  train,
  type TrainSpec,
  type TuttiError,
} from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import { release, releaseExcept, slowSample } from '../slow.ts'
import { header, linesOf, rowsOf } from '../stream/rows.ts'
import { perceptron, waveform } from '../systems/small-run.ts'
import { plainFedavg } from '../without-companion.ts'

const folder = () => mkdtempSync(join(tmpdir(), 'tutti-restarts-'))
const crash = (rank: number, afterOperations: number) => ({ rank, kind: 'crash', afterOperations }) as const
const quiet = { onEvent() {} }
const base: TrainSpec = {
  model: perceptron,
  data: waveform,
  optimizer: optim.adam(),
  globalBatchSize: 48,
  evaluateEvery: 20,
  until: { steps: 60 },
  workers: 2,
  reproducible: true,
}
const scoresOf = ({ metrics }: RunRecord) => metrics.flatMap((row) => (row.kind === 'evaluation' ? [[row.step, row.metric]] : []))
const failureOf = (run: Promise<unknown>) =>
  run.then(
    () => expect.unreachable('the run should have failed'),
    (error: TuttiError & { readonly record: RunRecord }) => error,
  )

/** Sets an empty folder for temporary checkpoints. Runs then need new threads. */
function useScratch(): string {
  const scratch = folder()
  vi.stubEnv('TUTTI_SCRATCH', scratch)
  return scratch
}
afterEach(() => vi.unstubAllEnvs())

const fabrics = hasMpi() ? (['threads', 'hybrid'] as const) : (['threads'] as const)

it.each(fabrics)('continues without a run folder on %s, and leaves no trace of its checkpoints', releaseExcept(0), async (fabric) => {
  const scratch = useScratch()
  const types: string[] = []
  const whole = await train(base)
  const run = await train({ ...base, fabric, faults: [crash(0, 30)], restarts: 1 }, { onEvent: ({ type }) => types.push(type) })
  expect(run.model.values).toEqual(whole.model.values)
  expect(scoresOf(run)).toEqual(scoresOf(whole))
  expect(run.summary.restarts).toMatchObject([{ kind: 'lost', cause: 'rank 0 lost', workersBefore: 2, workers: 2 }])
  expect(types.filter((type) => type !== 'step' && type !== 'evaluation')).toEqual(['preflight', 'restarted'])
  expect([whole.summary.checkpoint, whole.summary.restarts, run.summary.checkpoint]).toEqual([undefined, undefined, undefined])
  expect(readdirSync(scratch)).toEqual([])
})

it('keeps one record and the lock over losses before and after the first step', async () => {
  const out = folder()
  const onEvent = () => expect(existsSync(join(out, 'running.json'))).toBe(true)
  const run = await train({ ...base, out, faults: [crash(1, 0), crash(1, 0), crash(0, 30)], restarts: 9 }, { onEvent })
  expect(run.summary.restarts?.map(({ step }) => step > 0)).toEqual([false, false, true])
  expect(readRun(out).summary).toEqual(run.summary)
  expect(scoresOf(run)).toEqual(scoresOf(await train(base)))
})

it('keeps and names its temporary checkpoint when it reaches its limit', async () => {
  const { message, details } = await failureOf(train({ ...base, faults: [crash(1, 20), crash(0, 25)], restarts: 1 }, quiet))
  onTestFinished(() => rmSync(details['dir'] as string, { recursive: true, force: true }))
  expect(message).toContain(`limit of 1 restart (to continue, set resume to ${details['dir']})`)
  const resumed = await train({ ...base, resume: details['dir'] as string })
  expect(resumed.model.values).toEqual((await train(base)).model.values)
})

it('restarts from its own checkpoint, and not from the one that it resumed', async () => {
  const resume = folder()
  await train({ ...base, out: resume, until: { steps: 20 } })
  const run = await train({ ...base, resume, out: folder(), faults: [crash(1, 0), crash(1, 30)], restarts: 2 }, quiet)
  expect(run.summary.restarts?.map(({ step, repeatedSteps }) => Math.sign(step - repeatedSteps - 20))).toEqual([0, 1])
  expect(scoresOf(run)).toEqual(scoresOf(await train(base)))
})

it('does not restart after an error, or after a fault without the option restarts', async () => {
  const scratch = useScratch()
  for (const options of [{ faults: [crash(1, 20)] }, { faults: [{ ...crash(1, 20), kind: 'throw' as const }], restarts: 3 }])
    expect((await failureOf(train({ ...base, ...options }))).record.summary.restarts).toBeUndefined()
  expect(readdirSync(scratch)).toEqual([])
})

it('gives up by default if restarts reach no new step', async () => {
  useScratch()
  const environment = join(folder(), 'exits.mjs')
  const make = '() => ({ reset: () => process.exit(1), step() {} })'
  writeFileSync(environment, `export default { id: 'exits', observation: [1], actions: 2, rescale: false, make: ${make} }`)
  const { message } = await failureOf(train({ environment, system: 'rl-ppo', workers: 1 }, quiet))
  expect(message).toMatch(/rank 0 lost.*3 restarts reached no new step/)
})

it('leaves a record and a checkpoint if it is interrupted during a restart', async () => {
  const [out, stop] = [folder(), new AbortController()]
  const onEvent = ({ type }: RunEvent) => type === 'checkpoint' && stop.abort()
  const { code } = await failureOf(train({ ...base, out, faults: [crash(1, 30)], restarts: 1 }, { onEvent, signal: stop.signal }))
  expect(code).toBe('ABORT')
  expect(readRun(out).summary).toMatchObject({ status: 'interrupted', checkpoint: join(out, 'checkpoint') })
})

it('restarts a classical system', async () => {
  const spec = { system: 'km-lloyd', data: waveform, workers: 2, maxSteps: 20 }
  const [whole, run] = [await fitSystem(spec), await fitSystem({ ...spec, faults: [crash(0, 12)], restarts: 1 }, quiet)]
  expect(run.summary.restarts).toHaveLength(1)
  expect([run.state, run.ofRows, scoresOf(run)]).toEqual([whole.state, whole.ofRows, scoresOf(whole)])
})

it('restarts a pool that has lost its last worker, unless that worker threw', async () => {
  const spec = {
    model: perceptron,
    data: waveform,
    optimizer: base.optimizer,
    until: { steps: 5 },
    system: plainFedavg,
    workers: 2,
    restarts: 1,
  }
  const run = await train({ ...spec, faults: [crash(1, 6)] }, quiet)
  expect(run.summary.restarts).toMatchObject([{ cause: 'rank 1 lost' }])
  const { record } = await failureOf(train({ ...spec, faults: [{ ...crash(1, 6), kind: 'throw' }] }))
  expect(record.summary.restarts).toBeUndefined()
})

it.each(['an iterator', 'a file'])('predicts and learns each row of %s once', slowSample(0), async (kind) => {
  const rows = rowsOf(13_000)
  const file = join(folder(), 'rows.csv')
  writeFileSync(file, header + linesOf(rows).trimEnd())
  const learn = async (options: object) => {
    const predictions: unknown[] = []
    const from = kind === 'a file' ? { source: file, out: folder() } : { source: rows.values() }
    const run = await stream({ ...from, ...quiet, target: 'y', workers: 2, onPrediction: (each) => predictions.push(each), ...options })
    return { predictions, rows: run.rows, score: run.score, restarts: run.summary.restarts?.length }
  }
  expect(await learn({ faults: [crash(0, 40), crash(1, 45)], restarts: 2 })).toEqual({ ...(await learn({})), restarts: 2 })
})

it.runIf(hasMpi())(
  'grows and shrinks with its list of hosts, without using up its restarts',
  { ...release, timeout: 120_000 },
  async () => {
    useScratch()
    vi.stubEnv('TUTTI_HOSTS_POLL_MS', '30').stubEnv('TUTTI_HOSTS_STABLE_MS', '0')
    const [hostsFrom, stop] = [join(folder(), 'hosts'), new AbortController()]
    writeFileSync(hostsFrom, 'localhost:1\n')
    const onEvent = (event: RunEvent): void => {
      if (event.type === 'preflight') writeFileSync(hostsFrom, 'localhost:2\n')
      if (event.type !== 'restarted') return
      if (event.kind === 'grown') writeFileSync(hostsFrom, 'localhost:1\n')
      else stop.abort()
    }
    const run = await train({ ...base, fabric: 'mpi', hostsFrom, restarts: 1, until: { steps: 1e7 } }, { onEvent, signal: stop.signal })
    expect(run.summary.restarts).toMatchObject([
      { kind: 'grown', workersBefore: 1, workers: 2, repeatedSteps: 0 },
      { kind: 'shrunk', workersBefore: 2, workers: 1, repeatedSteps: 0 },
    ])
  },
)
