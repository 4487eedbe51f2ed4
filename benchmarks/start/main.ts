import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import {
  type BenchContext,
  type BenchRow,
  cacheFolder,
  interleave,
  median,
  type Round,
  relativeSpread,
} from '../../dist/experiments/bench/bench.js'
import { fabricRequirements, mpirunFlags } from '../../dist/fabric/index.js'
import { run as hostRows } from './hosts.ts'

const execute = promisify(execFile)

export const threads = 'one per worker'

/** The output of first-step.mjs and of the baselines. All times end with the first step. */
interface Times {
  /** The wall time from building the model. */
  readonly seconds: number
  /** The processor time from building the model. */
  readonly processorSeconds: number
  /** The processor time from the start of the process. */
  readonly processSeconds: number
  readonly version?: string
}

/** A benchmark's context with a temporary folder. */
interface Bench extends BenchContext {
  readonly folder: string
  readonly rounds: number
}

const found: Record<string, string> = {}
export const versions = () => found

/** Measures how long users wait before any work is done. Every round is a new process with an empty cache. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const bench = { ...context, folder: mkdtempSync(join(tmpdir(), 'tutti-start-')), rounds: context.rounds ?? (context.quick ? 3 : 7) }
  try {
    yield* programRows(bench)
    yield* threadRows(bench)
    yield* mpiRows(bench)
    yield* firstStepRows(bench, 'lenet-5', 'LeNet-5', bench.rounds)
    if (context.quick) return
    yield* firstStepRows(bench, 'encoder', 'an encoder like MiniLM-L6', context.rounds ?? 3)
    yield* hostRows(context)
    yield* cloneRows(bench)
  } finally {
    rmSync(bench.folder, { recursive: true, force: true })
  }
}

async function* programRows(bench: Bench): AsyncGenerator<BenchRow> {
  const node = (...args: string[]) => secondsOf(() => execute(process.execPath, args, { cwd: bench.dir }))
  const script = (code: string) => () => node('--input-type=module', '--eval', code)
  const peer = { name: 'an empty Node script', round: script('') }
  yield await compared(bench, "import 'tutti'", script("import 'tutti'"), peer)
  yield await compared(bench, 'tutti --version', () => node(join(bench.dir, '../../dist/cli/main.js'), '--version'), peer)
}

/** Workers without a job, and the two kinds of jobs with so little work that only their start counts. */
const startCases = ['no job', 'tiny network', 'tiny k-means'] as const

async function* threadRows(bench: Bench): AsyncGenerator<BenchRow> {
  for (const [count, title] of [
    ['1', '1 thread'],
    ['2', '2 threads'],
  ] as const) {
    const round = async () => (await timesOf(bench, process.execPath, 'peers/empty-thread.mjs', count)).seconds
    for (const name of startCases)
      yield await compared(bench, `start of ${title}, ${name}`, startOf(bench, name, 'threads', count), {
        name: 'empty Node threads',
        round,
      })
  }
}

async function* mpiRows(bench: Bench): AsyncGenerator<BenchRow> {
  const { mpiProblem } = await fabricRequirements()
  if (mpiProblem !== undefined) return bench.log(`start: ${mpiProblem}`)
  const program = join(bench.folder, 'empty-mpi')
  const peer = await execute('cc', ['-o', program, join(bench.dir, 'peers/empty-mpi.c'), '-l:libmpi.so.40']).then(
    () => ({ round: () => secondsUntilReady(program) }),
    () => ({ note: 'no C compiler: apt-get install gcc libc6-dev' }),
  )
  for (const name of startCases)
    yield await compared(bench, `start of 2 MPI processes, ${name}`, startOf(bench, name, 'mpi', '2'), {
      name: 'an empty C program',
      ...peer,
    })
}

function startOf(bench: Bench, name: string, fabric: string, workers: string): Round {
  return async () => (await timesOf(bench, process.execPath, 'first-step.mjs', name, fabric, workers)).seconds
}

async function secondsUntilReady(program: string): Promise<number> {
  const started = performance.now()
  const child = spawn('mpirun', [...mpirunFlags({ numProcesses: 2, threadsPerProcess: 1 }), program], { stdio: ['ignore', 'pipe', 2] })
  let ready: number | undefined
  child.stdout?.on('data', () => {
    ready ??= performance.now()
  })
  const [code] = await once(child, 'close')
  if (ready === undefined) throw new Error(`start: mpirun printed nothing — expected a line from ${program}, got exit code ${code}`)
  return (ready - started) / 1000
}

async function* firstStepRows(bench: Bench, name: string, title: string, rounds: number): AsyncGenerator<BenchRow> {
  const kept = bench.kept.filter((row) => row.case.startsWith(`first step of ${title},`))
  if (kept.length === 2) return yield* kept
  const python = process.env['TUTTI_PYTHON'] || 'python3'
  const hasTorch = await execute(python, ['-c', 'import torch']).then(
    () => true,
    () => false,
  )
  const ours: Times[] = []
  const theirs: Times[] = []
  for (let round = 0; round < rounds; round++) {
    bench.log(`start: first step of ${title}, round ${round + 1} of ${rounds}`)
    ours.push(await timesOf(bench, process.execPath, 'first-step.mjs', name))
    if (hasTorch) theirs.push(await timesOf(bench, python, 'peers/first_step.py', name))
  }
  if (theirs[0]?.version !== undefined) found['torch'] = theirs[0].version
  for (const [from, field] of [
    ['from building the model', 'processorSeconds'],
    ['whole process', 'processSeconds'],
  ] as const) {
    const own = ours.map((times) => times[field])
    const ratios = theirs.map((times, round) => times[field] / (own[round] as number))
    yield {
      case: `first step of ${title}, ${from}`,
      unit: 's CPU',
      ours: median(own),
      peer: hasTorch ? median(theirs.map((times) => times[field])) : null,
      peerName: 'PyTorch',
      ratio: hasTorch ? median(ratios) : null,
      spread: relativeSpread(hasTorch ? ratios : own),
      ...(hasTorch ? {} : { note: 'pip install torch==2.13.0' }),
    }
  }
}

/** Clones the last commit, and runs `npm start` once. The clone finds the datasets of this one, but starts with empty caches. */
async function* cloneRows(bench: Bench): AsyncGenerator<BenchRow> {
  const root = join(bench.dir, '../..')
  if (!existsSync(join(root, '.git'))) return bench.log('start: npm start is left out, because this folder is not a clone')
  bench.log('start: npm start in a new clone')
  const cwd = join(bench.folder, 'clone')
  await execute('git', ['clone', '--quiet', root, cwd])
  const datasets = [process.env['TUTTI_DATA'] ?? '', join(root, 'data'), join(root, '../shared/data'), cacheFolder()].join(delimiter)
  const env = { ...withEmptyCache(bench), TUTTI_DATA: datasets, npm_config_cache: join(bench.folder, 'npm') }
  const seconds = await secondsOf(() => execute('npm', ['start'], { cwd, env, signal: bench.signal }))
  yield {
    case: 'npm start, from the clone to the report',
    unit: 's',
    ours: seconds,
    peer: null,
    peerName: 'nothing',
    ratio: null,
    spread: 0,
  }
}

async function compared(bench: Bench, title: string, ours: Round, peer: { name: string; round?: Round; note?: string }): Promise<BenchRow> {
  const kept = bench.kept.find((row) => row.case === title)
  if (kept) return kept
  bench.log(`start: ${title}`)
  const result = await interleave(ours, peer.round, bench.rounds)
  return { case: title, unit: 's', ...result, peerName: peer.name, ...(peer.note === undefined ? {} : { note: peer.note }) }
}

async function timesOf(bench: Bench, program: string, script: string, ...args: string[]): Promise<Times> {
  const { stdout } = await execute(program, [join(bench.dir, script), ...args], { env: withEmptyCache(bench), signal: bench.signal })
  return JSON.parse(stdout) as Times
}

function withEmptyCache({ folder }: Bench): NodeJS.ProcessEnv {
  return { ...process.env, XDG_CACHE_HOME: mkdtempSync(join(folder, 'cache-')) }
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const started = performance.now()
  await work()
  return (performance.now() - started) / 1000
}
