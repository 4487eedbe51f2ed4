/** Every case of a comparison runs in its own process. These tests cover memory, stopping and failures. */
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterAll, describe, expect, it, vi } from 'vitest'
import type { CompareCase, CompareProgress, CompareSpec } from '../../src/experiments/compare/compare.ts'
import { tutti } from '../cli/run-command.ts'
import { startCommand } from '../cli/start-command.ts'
import { dist } from '../contracts/built.ts'
import { comparisonSoFar } from '../../src/experiments/compare/compare.ts'
import { release } from '../slow.ts'

const { compare, defineSystem, loadSystem, readRun } = (await import(
  pathToFileURL(join(dist, 'index.js')).href
)) as typeof import('../../src/index.ts')

const home = mkdtempSync(join(tmpdir(), 'tutti-cases-'))
afterAll(() => rmSync(home, { recursive: true, force: true }))
const folder = () => mkdtempSync(join(home, 'out-'))

const regression: CompareCase = { workload: 'ols/linear-small', system: 'lin-ols', fabric: 'threads', workers: 1, rows: 1000 }
const network: CompareCase = { workload: 'mlp/waveform', system: 'bsp', fabric: 'threads', workers: 2, rows: 600, until: { epochs: 1 } }
/** Its system needs at least two workers. */
const alone: CompareCase = { ...network, system: 'detsgrad', workers: 1 }
/** Long enough to be stopped on any machine. */
const endless: CompareCase = { ...network, until: { steps: 10_000_000 } }

/** Runs a comparison, and collects its progress events and its error. */
async function watch(spec: CompareSpec, onProgress: (progress: CompareProgress) => void = () => {}, signal?: AbortSignal) {
  const seen: CompareProgress[] = []
  const pids = new Map<number, number | undefined>()
  const listen = (progress: CompareProgress): void => {
    seen.push(progress)
    if (progress.event.type === 'begin') pids.set(progress.run, progress.event.pid)
    onProgress(progress)
  }
  const outcome = await compare(spec, { onProgress: listen, ...(signal ? { signal } : {}) }).then(
    (comparison) => ({ comparison, error: undefined }),
    (error: Error) => ({ comparison: undefined, error }),
  )
  return { ...outcome, seen, pids }
}

function isThere(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    return false
  }
}

/** The process id in the `begin` event of a run. */
const pidOf = (seen: CompareProgress): number | undefined => (seen.event.type === 'begin' ? seen.event.pid : undefined)

let shared: Promise<{ out: string } & Awaited<ReturnType<typeof watch>>> | undefined

/** One comparison for the tests that only read it. */
function sharedComparison() {
  const run = async (out: string) => ({ out, ...(await watch({ cases: [regression, alone, network], out })) })
  shared ??= run(folder())
  return shared
}

describe('memory', () => {
  it('of a small case does not depend on a large case before it', release, async () => {
    const large: CompareCase = { ...regression, workload: 'ols/linear', rows: 500_000 }
    const { comparison } = await watch({ cases: [large, regression] })
    const [ofLarge, after] = comparison!.rows.map((row) => row.peakBytesPerHost)
    const { comparison: smallFirst } = await sharedComparison()
    const ofSmall = smallFirst!.rows[0]!.peakBytesPerHost
    expect(after!).toBeLessThan(0.7 * ofLarge!)
    expect(after!).toBeLessThan(1.2 * ofSmall)
    expect(after!).toBeGreaterThan(0.8 * ofSmall)
  })
})

describe('a record', () => {
  it('is complete, and the same in the folder and in the result', async () => {
    const { comparison, out } = await sharedComparison()
    const read = ['ols-linear-small-lin-ols-threads-1-1000-s1', 'mlp-waveform-bsp-threads-2-600-s1'].map((name) => readRun(join(out, name)))
    expect(comparison!.records).toEqual(read)
    expect(read[0]!.config.options['relativeError']).toBeLessThan(0.1)
    expect(existsSync(join(out, 'mlp-waveform-bsp-threads-2-600-s1', 'model.onnx'))).toBe(true)
  })

  it('leaves no files behind without the option out', async () => {
    // A separate temporary folder, because other tests use the shared one.
    const temporary = mkdtempSync(join(home, 'tmp-'))
    vi.stubEnv('TMPDIR', temporary)
    const { comparison } = await watch({ cases: [network] }).finally(() => vi.unstubAllEnvs())
    expect(comparison!.records[0]!.summary).toMatchObject({ status: 'done' })
    expect(comparison!.records[0]!.summary.checkpoint).toBeUndefined()
    expect(readdirSync(temporary).filter((name) => name.startsWith('tutti-case-'))).toEqual([])
  })
})

describe('a folder', () => {
  it('is used by only one comparison at a time', async () => {
    const out = folder()
    const others: ReturnType<typeof watch>[] = []
    const { comparison } = await watch({ cases: [regression], out }, ({ event }) => {
      if (event.type === 'begin') others.push(watch({ cases: [regression], out }))
    })
    const [other] = await Promise.all(others)
    expect(other).toMatchObject({ error: { message: expect.stringMatching(/^out: another run writes to /) }, seen: [] })
    const [written, second] = await Promise.allSettled([comparison!.write(out), comparison!.write(out)])
    expect([written!.status, second!.status]).toEqual(['fulfilled', 'rejected'])
    expect(existsSync(join(out, 'running.json'))).toBe(false)
  })

  it('is not created for an invalid comparison', async () => {
    const out = join(folder(), 'new')
    expect((await watch({ cases: [{ ...network, system: 'km-lloyd' }], out })).error).toBeDefined()
    expect(existsSync(out)).toBe(false)
  })
})

describe('a case whose system needs another number of workers', () => {
  it('is left out with the reason, and the others run', async () => {
    const { comparison } = await sharedComparison()
    expect(comparison!.records.map(({ config }) => config.system)).toEqual(['lin-ols', 'bsp'])
    expect(comparison!.skipped).toMatchObject([
      { paradigm: 'solo', reason: expect.stringMatching(/^detsgrad: .* at least 2 workers, got 1$/) },
    ])
  })

  it('is rejected if it is the only case', async () => {
    expect((await watch({ cases: [alone] })).error?.message).toMatch(/at least 2 workers, got 1$/)
  })
})

describe('a signal', () => {
  it('stops the current run at an agreed step, and keeps the earlier runs', async () => {
    const out = folder()
    const controller = new AbortController()
    const stop = ({ run, event }: CompareProgress): void => {
      if (run === 2 && event.type === 'step') controller.abort()
    }
    const { error, pids } = await watch({ cases: [regression, endless, network], out }, stop, controller.signal)
    expect(error).toMatchObject({
      name: 'AbortError',
      message: expect.stringMatching(/^compare: stopped after 1 of 3 runs$/),
    })
    const soFar = comparisonSoFar(error)!
    expect(soFar.records.map(({ summary }) => summary.status)).toEqual(['done'])
    expect(soFar.skipped).toEqual([{ workload: 'mlp/waveform', paradigm: 'parallel', reason: 'the comparison ended before it' }])
    const stopped = readRun(join(out, 'mlp-waveform-bsp-threads-2-600-s1'))
    expect(stopped.summary).toMatchObject({ status: 'interrupted', checkpoint: expect.any(String) })
    expect([...pids.keys()]).toEqual([1, 2])
    expect(isThere(pids.get(2)!)).toBe(false)
  })

  it('before the first run leaves no report', async () => {
    const { error, seen } = await watch({ cases: [regression] }, () => {}, AbortSignal.abort())
    expect(error).toMatchObject({ name: 'AbortError', message: expect.stringContaining('stopped after 0 of 1 runs') })
    expect(comparisonSoFar(error)).toBeUndefined()
    expect(seen).toEqual([])
  })
})

describe('a process that dies', () => {
  it('is a failed case that keeps its metrics, and the other cases continue', async () => {
    const out = folder()
    let pid: number | undefined
    const kill = (progress: CompareProgress): void => {
      pid = pidOf(progress) ?? pid
      if (progress.run === 1 && progress.event.type === 'step' && isThere(pid!)) process.kill(pid!, 'SIGKILL')
    }
    const { comparison, pids } = await watch({ cases: [endless, regression], out }, kill)
    const [dead, after] = comparison!.records
    const name = 'mlp-waveform-bsp-threads-2-600-s1'
    expect(dead!.summary).toMatchObject({ status: 'failed', error: { code: 'PEER_LOST', details: { ranks: [0, 1] } } })
    expect(dead!.summary.error!.message).toMatch(
      new RegExp(`^${name}: its process ${pids.get(1)} ended unexpectedly — expected a record, got SIGKILL`),
    )
    expect(dead!.summary.steps).toBeGreaterThan(0)
    expect(dead!.config).toMatchObject({ system: 'bsp', workload: 'mlp/waveform', paradigm: 'parallel', workers: 2, rows: 600 })
    expect(readRun(join(out, name))).toEqual(dead)
    expect(after!.summary.status).toBe('done')
    expect(comparison!.rows.map((row) => row.status)).toEqual(['failed', 'done'])
  })

  it('is also a failed case if its run had not begun', async () => {
    const out = folder()
    cpSync((await sharedComparison()).out, out, { recursive: true })
    const kill = (progress: CompareProgress): void => {
      const pid = pidOf(progress)
      if (pid !== undefined) process.kill(pid, 'SIGKILL')
    }
    const { comparison } = await watch({ cases: [network], out }, kill)
    const [dead] = comparison!.records
    expect(dead!.summary).toMatchObject({ status: 'failed', steps: 0, error: { code: 'PEER_LOST' } })
    expect(dead!.metrics).toEqual([])
    await comparison!.write(out)
  })

  it('is no failed case if Ctrl-C has killed it while it loaded', async () => {
    const stop = new AbortController()
    const pressCtrlC = (progress: CompareProgress): void => {
      const pid = pidOf(progress)
      if (pid === undefined) return
      process.kill(pid, 'SIGINT')
      stop.abort()
    }
    const { error, seen } = await watch({ cases: [network] }, pressCtrlC, stop.signal)
    expect(error).toMatchObject({ name: 'AbortError', message: 'compare: stopped after 0 of 1 runs' })
    expect(seen.map(({ event }) => event.type)).toEqual(['begin'])
  })

  it('is ended, with the comparison, by a listener that throws', release, async () => {
    const { error, pids } = await watch({ cases: [endless, network] }, ({ event }) => {
      if (event.type === 'step') throw new RangeError('of the listener')
    })
    expect(error).toMatchObject({ name: 'RangeError', message: 'of the listener' })
    expect(isThere(pids.get(1)!)).toBe(false)
    expect(pids.has(2)).toBe(false)
  })
})

describe('a system', () => {
  const source = (
    id: string,
  ) => `import { applyUpdate, averageParameters, computeGradients, defineSystem, trainingProgram } from 'tutti/systems'

export const another = defineSystem({ id: '${id}-2', build: () => { throw new Error('not this one') } })
export default defineSystem({
  id: '${id}',
  fabrics: ['threads'],
  build: (context) =>
    trainingProgram(context, { evaluates: 'average' }, ...computeGradients(), ...applyUpdate(), ...averageParameters('native'), { do: 'agree', by: 'alone' }),
})
`

  it('runs in its own process if it comes from a file, and otherwise in this process', release, async () => {
    const file = join(folder(), 'mine.ts')
    writeFileSync(file, source('mine'))
    const loaded = await loadSystem(file)
    if (loaded.kind !== 'deep') throw new Error('not deep')
    const value = defineSystem({ id: 'value', fabrics: ['threads'], build: loaded.build.bind(loaded) })
    const { comparison, pids, error } = await watch({
      cases: [
        { ...network, system: loaded },
        { ...network, system: value },
      ],
    })
    expect(error).toBeUndefined()
    expect(comparison!.rows.map(({ system, status }) => [system, status])).toEqual([
      ['mine', 'done'],
      ['value', 'done'],
    ])
    expect(pids.get(1)).not.toBe(process.pid)
    expect(pids.get(1)).toBeGreaterThan(0)
    expect(pids.get(2)).toBeUndefined()
    expect(comparison!.records[1]!.ranks[0]!.pid).toBe(process.pid)
    expect(comparison!.records[0]!.ranks[0]!.pid).toBe(pids.get(1))
  })

  it('does not start processes endlessly if loading its file starts a comparison', async () => {
    const file = join(folder(), 'script.mjs')
    const entry = (name: string) => pathToFileURL(join(dist, name)).href
    writeFileSync(
      file,
      `import { compare } from '${entry('index.js')}'
import { lloyd } from './none.mjs'
export { lloyd as default }
if (process.env.TUTTI_CASE) await compare({ workloads: ['ols/linear-small'], workers: [1] })
`,
    )
    writeFileSync(
      join(file, '..', 'none.mjs'),
      `import { defineStatisticSystem, systems } from '${entry('index.js')}'
export const lloyd = defineStatisticSystem({ id: 'again', fabrics: ['threads'], learner: systems['lin-ols'].learner, module: '${pathToFileURL(file).href}' })
`,
    )
    const { error } = await watch({ cases: [{ ...regression, system: await loadSystem(file) }] })
    expect(error).toMatchObject({ name: 'ConfigError', message: expect.stringContaining('calls compare while it is loaded') })
  })
})

describe('an invalid case', () => {
  it.each<[string, Partial<CompareCase>, CompareSpec['train'], string | RegExp]>([
    [
      'a batch that is too large',
      {},
      { globalBatchSize: 100_000 },
      /globalBatchSize is larger than the dataset — expected at most \d+, got 100000/,
    ],
    ['too many threads', { workers: 200 }, { globalBatchSize: 400 }, 'too many threads'],
    ['a fault for a rank that does not exist', { faults: [{ rank: 7, kind: 'crash', afterOperations: 1 }] }, {}, 'rank 7'],
    ['an invalid Program', { system: defineSystem({ id: 'wrong', build: () => ({ body: [] }) as never }) }, {}, 'wrong: build returned'],
    ['a network for a classical system', { system: 'km-lloyd' }, {}, 'km-lloyd is a classical system'],
  ])('is found before the first run starts: %s', async (_, wrong, train, line) => {
    const { error, seen } = await watch({ cases: [regression, { ...network, ...wrong }], ...(train ? { train } : {}) })
    expect(error!.message).toMatch(line)
    expect(seen).toEqual([])
  })
})

describe('tutti compare', () => {
  const args = ['compare', '--workloads', 'ols/linear-small,mlp/waveform', '--workers', '2', '--steps', '10000000']

  it('reports the finished runs and exits with code 130 when it is stopped', release, async () => {
    const out = folder()
    const command = startCommand([...args, '--out', out])
    await command.says('[1/2]')
    command.child.kill('SIGINT')
    expect(await command.ended).toBe(130)
    const report = join(out, 'report.html')
    expect(command.stderr().trim().split('\n').at(-1)).toBe(
      `tutti: compare: stopped after 1 of 2 runs; the report so far: ${report}; continue with: tutti compare --resume ${out}`,
    )
    expect(existsSync(report)).toBe(true)
    expect(existsSync(join(out, 'results.json'))).toBe(true)
  })

  it('leaves no process behind when it is killed', async () => {
    const command = startCommand([...args, '--out', folder()])
    await command.says('[1/2]')
    const child = await vi.waitFor(() => {
      const { stdout } = spawnSync('ps', ['-A', '-o', 'pid=,ppid='], { encoding: 'utf8' })
      const found = stdout.split('\n').map((line) => line.trim().split(/\s+/).map(Number))
      const [pid] = found.find(([own, parent]) => parent === command.child.pid && own !== undefined) ?? []
      expect(pid).toBeGreaterThan(0)
      return pid!
    }, 20_000)
    command.child.kill('SIGKILL')
    await command.ended
    await vi.waitFor(() => expect(isThere(child)).toBe(false), { timeout: 20_000 })
  })

  it('ends with code 1 and a report when a run failed', release, async () => {
    const out = folder()
    const { exitCode, stderr } = await tutti(
      ...['compare', '--workloads', 'mlp/waveform', '--systems', 'bsp', '--workers', '1,2', '--rows', '600', '--epochs', '1'],
      ...['--learning-rate', '1e30', '--out', out],
    )
    expect(stderr).toMatch(/failed: /)
    expect(exitCode).toBe(1)
    expect(existsSync(join(out, 'report.html'))).toBe(true)
  })
})
