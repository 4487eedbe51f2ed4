/** Runs the jobs in two phases. First, all compile and warm up side by side, and are timed in turns. Then whole processes are timed alone. */
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import { caseFolder, workFolder } from './files/case-folder.ts'
import { commandOf, environment, type Job, nameOf, runsAlone } from './jobs.ts'
import type { Settings } from './settings.ts'
import { type Outcome, runSide } from './side-process.ts'
import { Turns } from './turns.ts'

export interface Finished {
  readonly job: Job
  readonly outcome: Outcome
}

export const logFolder = (): string => join(workFolder(), 'logs')

/** Yields each job as soon as it has ended. */
export async function* runJobs(jobs: readonly Job[], settings: Settings, log: (line: string) => void): AsyncGenerator<Finished> {
  mkdirSync(logFolder(), { recursive: true })
  const folders = new Map([...new Set(jobs.map(({ of }) => of))].map((each) => [each, caseFolder(each)]))
  const turns = new Turns()
  // Each process has one listener, which ends it when the benchmark exits.
  process.setMaxListeners(process.getMaxListeners() + jobs.length)

  async function run(job: Job, isShort: boolean): Promise<Finished> {
    const name = nameOf(job) + (isShort ? '-warm-up' : '')
    const out = join(workFolder(), 'runs', name)
    rmSync(out, { recursive: true, force: true })
    const command = commandOf(job, { folder: folders.get(job.of)!, out }, settings, isShort)
    const options = { logFile: join(logFolder(), `${name}.log`), environment, timeoutSeconds: settings.timeoutSeconds }
    const ended = await runSide(command, turns, options)
    const outcome = { ...ended, figures: { ...ended.figures, ...figuresOfRun(out) } }
    rmSync(out, { recursive: true, force: true })
    log(`${name}: ${describe(outcome)}`)
    return { job, outcome }
  }

  const prepare = (job: Job): Promise<Finished> => run(job, runsAlone(job))
  const first = jobs.filter((job) => !runsAlone(job) || needsWarmUp(job, jobs))
  const lackedMemory: Job[] = []
  const alone = new Set(jobs.filter(runsAlone))
  /** A job that runs alone ends here only if its warm-up has failed. */
  function* settle({ job, outcome }: Finished): Generator<Finished> {
    if (!runsAlone(job)) yield { job, outcome }
    else if (outcome.error !== undefined && alone.delete(job)) yield { job, outcome: { figures: {}, error: outcome.error } }
  }

  log(`${first.length} processes compile and warm up`)
  for await (const finished of sideBySide(first, prepare)) {
    if (first.length > 1 && lacksMemory(finished.outcome)) lackedMemory.push(finished.job)
    else yield* settle(finished)
  }
  for (const job of lackedMemory) yield* settle(await prepare(job))
  for (const job of alone) yield await run(job, false)
}

/** Eager PyTorch has no cache of its own, and the job for a step fills the caches for the start. */
function needsWarmUp(job: Job, jobs: readonly Job[]): boolean {
  const others = jobs.filter((other) => other !== job)
  if (job.side === 'eager') return !others.some((other) => other.side === 'compile' && other.of === job.of) && !stepOf(job, others)
  return job.kind === 'command' || !stepOf(job, others)
}

const stepOf = ({ of, side }: Job, jobs: readonly Job[]): Job | undefined =>
  jobs.find((other) => other.kind === 'step' && other.of === of && other.side === side)

/** Such a job runs again, when the others have ended. */
const lacksMemory = ({ error = '' }: Outcome): boolean => /memory|RESOURCE_EXHAUSTED|ALLOC_FAILED|SIGKILL/i.test(error)

async function* sideBySide(jobs: readonly Job[], run: (job: Job) => Promise<Finished>): AsyncGenerator<Finished> {
  const most = 2 * availableParallelism()
  // `torch.compile` takes longest.
  const waiting = jobs.toSorted((a, b) => Number(b.side === 'compile') - Number(a.side === 'compile'))
  const running = new Map<Job, Promise<Finished>>()
  // Two runs of tutti on the same model would compile the same program, and need the most memory at the same time.
  const mustWait = (job: Job): boolean => job.side === 'tutti' && job.kind === 'command' && stepOf(job, [...running.keys()]) !== undefined
  while (waiting.length + running.size > 0) {
    for (const job of waiting.splice(0)) {
      if (running.size < most && !mustWait(job)) running.set(job, run(job))
      else waiting.push(job)
    }
    const finished = await Promise.race(running.values())
    running.delete(finished.job)
    yield finished
  }
}

/** The figures in tutti's run folder. */
function figuresOfRun(out: string): Record<string, number> {
  const file = join(out, 'summary.json')
  if (!existsSync(file)) return {}
  const { steps, finalMetric: score, trainSeconds } = JSON.parse(readFileSync(file, 'utf8')) as Record<string, number>
  return { steps, score, trainSeconds }
}

function describe({ figures, error, remark }: Outcome): string {
  const known = Object.entries(figures).filter(([, value]) => Number.isFinite(value))
  const numbers = known.map(([name, value]) => `${name} ${Number.isInteger(value) ? value : value.toPrecision(4)}`)
  return [...numbers, ...(remark ? [remark] : []), ...(error ? [`FAILED: ${error}`] : [])].join(', ')
}
