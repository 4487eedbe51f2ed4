/**
 * Runs that lose a worker at a random moment. Every run must finish by itself, and leave no process or shared memory behind. A deterministic
 * system must learn the same as in an unbroken run. `TRIES=300` runs 300 trials, starting with number `FIRST`.
 */
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { runWhole, type WholeRun, type WorkloadOptions } from '../../dist/experiments/workloads/run.js'
import { slowSample } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { drawLoss, type Loss } from './loss.ts'
import { descendantsOf, isWorker, kill, leftOf, type Running } from './processes.ts'
import { useOwnProcesses } from '../own-processes.ts'
import { type AnySystem, learnedDistance } from 'tutti/systems'

const { TRIES = '6', FIRST = '1' } = process.env
const losses = Array.from({ length: Number(TRIES) }, (_, i) => drawLoss(Number(FIRST) + i))
const folder = tempFolder('recovery')

/** Runs a workload, and measures its two periods in ms. Training begins with the first reported step. */
async function runTimed({ workload, options }: Loss) {
  const started = performance.now()
  const periods = { start: 0, training: 0 }
  const onEvent = ({ type }: { readonly type: string }): void => {
    if (type !== 'step') return
    periods.start ||= performance.now() - started
    periods.training = performance.now() - started - periods.start
  }
  return { unbroken: await runWhole(workload, options, { onEvent }), periods }
}

/** Lets a worker crash in one of the communications that the average worker of the unbroken run had. */
function crashOf({ moment, choice }: Loss, { traffic, config }: WholeRun): WorkloadOptions {
  const operations = Object.values(traffic.phases).reduce((sum, phase) => sum + phase.operations, 0) / config.workers
  const rank = Math.floor(choice * config.workers)
  return { restarts: 3, faults: [{ kind: 'crash', rank, afterOperations: Math.floor(moment * operations) }] }
}

/** Whether a loss must leave the result unchanged. @param hasContinued - The run went on without a restart */
function isExact({ id, repeats, family }: AnySystem, hasContinued: boolean): boolean {
  // Agents begin new episodes.
  if (family === 'reinforcement') return false
  // A lost client or peer takes its rows with it.
  return repeats?.startsWith('yes') === true && !(hasContinued && (family === 'federated' || id === 'mosh'))
}

it.for(losses.map((loss) => [loss.title, loss] as const))('%s', slowSample(2), async ([, loss], { annotate, signal }) => {
  using _own = useOwnProcesses()
  const { system, cause, period, moment, choice } = loss
  const { unbroken, periods } = await runTimed(loss)
  const seen = new Map<number, Running>()
  const look = (): void => {
    for (const each of descendantsOf(process.pid)) seen.set(each.pid, each)
  }
  // The processes are listed in advance, because that takes longer than many steps.
  const looking = setInterval(look, 150)
  let timer: NodeJS.Timeout | undefined
  const strike = (): void => {
    const targets = [...seen.values()].filter(isWorker)
    if (targets.length === 0) timer = setTimeout(strike, 20)
    else for (const each of cause === 'all workers killed' ? targets : targets.splice(choice * targets.length, 1)) kill(each)
  }
  const begin = (begun: Loss['period']): void => {
    if (cause !== 'a crash' && begun === period) timer ??= setTimeout(strike, moment * periods[period])
  }
  onTestFinished(() => {
    clearInterval(looking)
    clearTimeout(timer)
  })

  begin('start')
  const broken = await runWhole(
    loss.workload,
    { ...loss.options, ...(loss.hasFolder && { out: join(folder, `${loss.seed}`) }), ...(cause === 'a crash' && crashOf(loss, unbroken)) },
    { signal, onEvent: ({ type }) => type === 'step' && begin('training') },
  )
  clearTimeout(timer)
  look()

  const { status, steps, restarts = [], replaced = [] } = broken.summary
  const hasContinued = replaced.length > 0 || broken.ranks.some(({ error }) => error)
  await annotate(restarts.length > 0 ? 'restarted' : hasContinued ? 'continued' : 'ended before the loss')
  expect(status).toBe('done')
  expect(restarts.length, JSON.stringify(restarts)).toBeLessThanOrEqual(1)
  await expect.poll(() => leftOf([...seen.values()]), { timeout: 20_000 }).toEqual([])
  if (!isExact(system, hasContinued)) return
  // The history of a search contains measured times.
  const { history: _, ...learned } = unbroken.learned
  const distance = `distance ${learnedDistance(broken, { ...unbroken, learned })} after ${JSON.stringify(restarts)}`
  const differing = Object.keys(learned).filter((name) => !isDeepStrictEqual(broken.learned[name], learned[name]))
  expect(differing, distance).toEqual([])
  expect(steps).toBe(unbroken.summary.steps)
})
