import { execFileSync, spawn } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import type { FabricName, FaultSpec, LaunchOptions } from '../../src/fabric/index.ts'
import { descendantsOf, type Running } from '../failures/processes.ts'
import { dist, fabric, hasMpi, rankModule } from './built.ts'
import type { FaultJob } from './fault-rank.ts'
import { segmentsOf } from '../../src/fabric/mpi/leftovers.ts'
import { release, releaseExcept, releaseUnless, slowSample } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'

const module = await rankModule('fault-rank.ts')
const mpi = hasMpi()
const fabrics: readonly FabricName[] = mpi ? ['virtual', 'threads', 'mpi', 'hybrid'] : ['virtual', 'threads']
const folders = tempFolder('faults')
const steps = 40
const lost = 1

interface Saved {
  readonly saved?: readonly number[]
  readonly lost?: readonly number[]
  readonly steps?: Record<number, number>
  readonly handles?: readonly string[]
}

async function run(options: Partial<LaunchOptions<FaultJob>> & { fabric: FabricName }) {
  const pids = new Set<number>()
  const saved: Saved[] = []
  const workers = options.workers ?? (options.fabric === 'hybrid' ? 4 : 3)
  // A busy machine can exceed a short timeout, so only the runs that wait for it get one.
  const timesOut = options.job?.endlessPrepare !== undefined || options.faults?.some(({ kind }) => kind === 'hang')
  const result = await fabric.launch<FaultJob, number>({
    module,
    job: { steps },
    timeoutMs: timesOut ? 3000 : 20_000,
    ...(options.fabric === 'hybrid' ? { threadsPerProcess: 2 } : {}),
    ...options,
    workers,
    onEvent: (event, rank) => {
      const { pid } = event as { pid?: number }
      if (pid !== undefined && pid !== process.pid) pids.add(pid)
      if ('saved' in (event as object)) saved.push(event as Saved)
      options.onEvent?.(event, rank)
    },
  })
  return { result, pids: [...pids], saved, workers }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return !execFileSync('ps', ['-o', 'stat=', '-p', String(pid)])
      .toString()
      .trim()
      .startsWith('Z')
  } catch {
    return false
  }
}

/** A killed process ends only when it gets a core again. */
const expectEnded = (pids: number[]) => expect.poll(() => pids.filter(isAlive), { timeout: 5000 }).toEqual([])

describe('a worker that fails', () => {
  const moments = { before: 0, during: 20, after: steps - 1 }
  for (const name of fabrics) {
    for (const kind of ['crash', 'throw', 'hang'] as const) {
      for (const [when, afterOperations] of Object.entries(moments)) {
        // Crashes are tested at every moment. The other faults take seconds, so they are tested once.
        if (kind !== 'crash' && when !== 'during') continue
        it(`${name}: ${kind} ${when} the run`, {
          ...releaseUnless(
            name === 'virtual' || (name === 'threads' && kind !== 'hang') || (name === 'mpi' && kind === 'crash' && when === 'during'),
          ),
          timeout: 40_000,
        }, async () => {
          const fault: FaultSpec = { rank: lost, kind, afterOperations }
          const { result, pids, saved, workers } = await run({ fabric: name, faults: [fault] })

          const code = kind === 'throw' ? 'RANK_FAILED' : kind === 'hang' ? 'COLLECTIVE_TIMEOUT' : 'PEER_LOST'
          expect(result.error).toMatchObject({ code, details: { ranks: [lost] } })
          expect(result.error?.message).toContain(`rank ${lost}`)
          if (name !== 'virtual') expect(result.loss?.ranks).toEqual(kind === 'throw' ? undefined : [lost])
          // A delayed worker can learn of the failure before it has finished the last sum that the lost one took part in.
          const mayLag = name !== 'virtual' && kind !== 'hang' && afterOperations > 0
          const lastSteps = mayLag ? [afterOperations - 1, afterOperations] : [afterOperations]
          for (let rank = 0; rank < workers; rank++) {
            // On `hybrid`, a crash may also end the other workers of the same process.
            if (rank === lost) continue
            const error = result.rankErrors[rank]
            expect(error?.details['ranks'], `rank ${rank}: ${JSON.stringify(error)}`).toEqual([lost])
            expect(lastSteps).toContain(error?.details['step'])
          }
          await expectEnded(pids)
          if (name === 'virtual') return
          const savers = saved.flatMap((each) => each.saved ?? [])
          expect(savers).toEqual(expect.arrayContaining([0]))
          expect(saved[0]?.lost).toEqual([lost])
          expect(saved[0]?.handles).toContain(`${saved[0]?.saved?.[0]}/sum`)
          if (kind === 'crash') expect(result.results[lost]).toBeUndefined()
        })
      }
    }
  }

  it.each(mpi ? ['mpi', 'hybrid'] : [])(
    '%s: all workers name the one that never gets ready',
    { ...release, timeout: 40_000 },
    async (name) => {
      const job = { steps, endlessPrepare: lost }
      const { result, pids } = await run({ fabric: name as FabricName, job, ...(name === 'hybrid' ? { threadsPerProcess: 1 } : {}) })
      expect(result.error).toMatchObject({ code: 'COLLECTIVE_TIMEOUT', details: { ranks: [lost] } })
      expect(result.error?.message).toContain(`rank ${lost} did not get ready`)
      expect(result.loss).toBeUndefined()
      for (const error of result.rankErrors) expect(error).toMatchObject({ code: 'COLLECTIVE_TIMEOUT', details: { ranks: [lost] } })
      await expectEnded(pids)
    },
  )

  it.each(['crash', 'throw', 'hang'] as const)('threads: %s of a worker while the others wait for it in shared memory', async (kind) => {
    const { result } = await run({ fabric: 'threads', job: { steps, meet: true }, faults: [{ rank: lost, kind, afterOperations: 7 }] })
    expect(result.error?.message).toContain(`rank ${lost}`)
    expect(result.rankErrors.map((error) => error?.details['ranks'] ?? [lost])).toEqual([[lost], [lost], [lost]])
    // The worker reached the eighth barrier before its fault. The others continue to the ninth, unless they learn of the fault before all
    // have arrived.
    expect([7, 8]).toContain(result.rankErrors[0]?.details['step'])
  })

  it.skipIf(!mpi).each(['mpi', 'hybrid'] as const)('%s: a process that is killed from outside', { timeout: 40_000 }, async (name) => {
    let killed: readonly number[] = []
    const { result, pids } = await run({
      fabric: name,
      job: { steps: 1e9 },
      onEvent: (event, rank) => {
        const { pid } = event as { pid?: number }
        if (pid === undefined || rank !== 2) return
        killed = name === 'hybrid' ? [2, 3] : [2]
        process.kill(pid, 'SIGKILL')
      },
    })
    expect(result.error).toMatchObject({ code: 'PEER_LOST', details: { ranks: killed } })
    for (const rank of [0, 1]) expect(result.rankErrors[rank]).toMatchObject({ code: 'PEER_LOST', details: { ranks: killed } })
    await expectEnded(pids)
  })

  it.skipIf(!mpi).each([
    ['a frozen process is lost', 'SIGSTOP', 0],
    ['a survivor may save for longer than the silence limit', 'SIGKILL', 5500],
  ] as const)('%s', { ...release, timeout: 60_000 }, async (_, signal, savingMs) => {
    const { result, pids, saved } = await run({
      fabric: 'mpi',
      workers: 2,
      survives: true,
      hosts: ['localhost:2'],
      job: { steps: 1e9, savingMs },
      onEvent: (event, rank) => rank === lost && process.kill((event as { pid: number }).pid, signal),
    })
    expect(result.loss).toMatchObject({ ranks: [lost], hosts: ['localhost'], silentHosts: signal === 'SIGSTOP' ? ['localhost'] : [] })
    expect(saved).toMatchObject([{ saved: [0] }])
    await expect.poll(() => pids.filter(isAlive), { timeout: 20_000 }).toEqual([])
  })

  it.skipIf(!mpi)('the user may give parameters of MPI that tutti also sets', { timeout: 40_000 }, async () => {
    const mpirunArgs = ['--mca', 'mpi_yield_when_idle', '1', '-mca', 'oob_tcp_keepalive_probes', '9']
    expect((await run({ fabric: 'mpi', workers: 2, mpirunArgs })).result.error).toBeUndefined()
  })

  it.skipIf(!mpi).each([
    ['a flag that mpirun rejects', ['--no-such-flag']],
    ['a setting that MPI rejects', ['--mca', 'pml', 'unknown']],
    ['a flag that Node rejects', ['-x', 'NODE_OPTIONS=--no-such-flag']],
  ])('%s is not a loss', { timeout: 40_000 }, async (_, mpirunArgs) => {
    const { result } = await run({ fabric: 'mpi', workers: 2, survives: true, mpirunArgs })
    expect(result.error?.message).toMatch(/^mpirun: could not start the workers/)
    expect(result.loss).toBeUndefined()
  })

  it.skipIf(!mpi || process.platform !== 'linux')(
    'a process that is killed before MPI starts ends the run',
    { timeout: 40_000 },
    async () => {
      const ended = run({ fabric: 'mpi', job: { steps } })
      let started: readonly Running[] = []
      while (started.length < 3) {
        await sleep(20)
        started = descendantsOf(process.pid).filter(
          ({ command }) => command.includes('process-entry.js') && !/^\S*(mpirun|prterun)/.test(command),
        )
      }
      process.kill((started[1] as Running).pid, 'SIGKILL')
      expect((await ended).result.loss?.ranks).toHaveLength(1)
      expect(started.filter(({ pid }) => isAlive(pid))).toEqual([])
    },
  )

  it.skipIf(!mpi || process.platform !== 'linux')(
    'a killed mpirun is named in the error, and leaves no shared memory',
    { timeout: 40_000 },
    async () => {
      let segments: readonly string[] = []
      let mpirun: number | undefined
      const { result, pids } = await run({
        fabric: 'mpi',
        job: { steps: 1e9 },
        onEvent: (event) => {
          const { pid } = event as { pid?: number }
          if (pid === undefined || mpirun !== undefined) return
          segments = [...segmentsOf(`/proc/${pid}/maps`)]
          mpirun = descendantsOf(process.pid).find(({ command }) => /^\S*(mpirun|prte)/.test(command))?.pid as number
          process.kill(mpirun, 'SIGKILL')
        },
      })
      expect(result.error).toMatchObject({
        code: 'PEER_LOST',
        message: expect.stringMatching(/^mpirun ended and all workers.* got: SIGKILL/),
      })
      expect(result.loss).toBeUndefined()
      expect(segments).not.toEqual([])
      // The processes end by themselves and remove the segments, because mpirun no longer can.
      await expect.poll(() => pids.filter(isAlive), { timeout: 20_000 }).toEqual([])
      expect(segments.filter((file) => existsSync(file))).toEqual([])
    },
  )

  it.each(mpi ? (['threads', 'mpi'] as const) : (['threads'] as const))(
    '%s: the run fails with the error of a listener that throws',
    releaseExcept(0),
    async (name) => {
      const { result, pids } = await run({
        fabric: name,
        job: { steps: 1e9, stoppable: true },
        onEvent: (event) => {
          if ('stepping' in (event as object)) throw new Error('disk full')
        },
      })
      expect(result.error?.message).toBe('disk full')
      expect(result.rankErrors.map((error) => error?.code)).toEqual(['ABORT', 'ABORT', 'ABORT'])
      await expectEnded(pids)
    },
  )

  it.each(fabrics)('%s: accepts an infinite timeout', { ...slowSample(0), timeout: 40_000 }, async (name) => {
    const { result } = await run({ fabric: name, timeoutMs: Number.POSITIVE_INFINITY, job: { steps: 300, stoppable: true, pauseMs: 3 } })
    expect(result.error).toBeUndefined()
  })

  it('an error in prepare names the worker', async () => {
    const { result } = await run({ fabric: mpi ? 'mpi' : 'threads', job: { steps, badPrepare: 0 } })
    expect(result.error).toMatchObject({ code: 'RANK_FAILED', message: 'rank 0: no data here' })
  })

  it('a thread in an endless loop is named, and abandoned until the process exits', { timeout: 40_000 }, async () => {
    const script = fileURLToPath(new URL('./stuck-driver.mjs', import.meta.url))
    const child = spawn(process.execPath, [script, dist, module.href], { stdio: ['ignore', 'pipe', 'inherit'] })
    let said = ''
    child.stdout.on('data', (chunk: Buffer) => {
      said += chunk.toString()
    })
    const code = await new Promise((resolve) => child.on('close', resolve))
    expect(code).toBe(1)
    expect(JSON.parse(said)).toMatchObject({
      code: 'COLLECTIVE_TIMEOUT',
      message: expect.stringContaining('the thread of rank 1 is inside native code'),
      details: { ranks: [1], abandoned: [1] },
    })
  })

  it.each(mpi ? (['threads', 'mpi'] as const) : (['threads'] as const))(
    '%s: a slow worker only delays the run',
    releaseExcept(0),
    async (name) => {
      const { result } = await run({ fabric: name, faults: [{ rank: 1, kind: 'slow', afterOperations: 10, factor: 3 }] })
      expect(result.error).toBeUndefined()
      expect(result.results).toEqual([steps, steps, steps])
    },
  )
})

describe('stopping', () => {
  for (const name of fabrics.filter((each) => each !== 'virtual')) {
    it(`${name}: workers that are asked to stop agree on the step`, { timeout: 40_000 }, async () => {
      const stop = new AbortController()
      const { result } = await run({
        fabric: name,
        job: { steps: 1e9, stoppable: true, pauseMs: 1 },
        signal: stop.signal,
        onEvent: (event) => {
          if ('stepping' in (event as object)) stop.abort()
        },
      })
      expect(result.error).toBeUndefined()
      expect(new Set(result.results).size).toBe(1)
      expect(result.results[0]).toBeGreaterThan(0)
    })

    it(`${name}: stopAtOnce aborts all workers without saving`, { ...releaseUnless(name === 'threads'), timeout: 40_000 }, async () => {
      const stop = new AbortController()
      const { result, pids, saved } = await run({
        fabric: name,
        job: { steps: 1e9, stoppable: true, pauseMs: 1 },
        stopAtOnce: stop.signal,
        onEvent: (event) => {
          if ('stepping' in (event as object)) stop.abort()
        },
      })
      expect(result.error?.code).toBe('ABORT')
      expect(result.rankErrors.map((error) => error?.code)).toEqual(result.rankErrors.map(() => 'ABORT'))
      await expectEnded(pids)
      expect(saved).toEqual([])
    })
  }
})

describe.skipIf(!mpi)('a driver that is killed', () => {
  const busy = { steps: 1e9, stoppable: true, pauseMs: 1 }
  it.each([
    ['mpi', { fabric: 'mpi', workers: 3, job: busy }],
    ['hybrid', { fabric: 'hybrid', workers: 4, threadsPerProcess: 2, job: busy }],
    ['mpi, workers that hang inside MPI', { fabric: 'mpi', workers: 3, job: { steps: 1e9, endless: 1 } }],
    ['hybrid, workers that hang inside MPI', { fabric: 'hybrid', workers: 4, threadsPerProcess: 2, job: { steps: 1e9, endless: 3 } }],
  ])('lets the workers save, and leaves no process behind: %s', { ...releaseExcept(0), timeout: 60_000 }, async (_, options) => {
    const script = fileURLToPath(new URL('./killed-driver.mjs', import.meta.url))
    const folder = mkdtempSync(`${folders}/saved-`)
    const args = [script, dist, module.href, JSON.stringify({ ...options, job: { ...options.job, folder } })]
    const driver = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    const pids: number[] = []
    await new Promise<void>((resolve, reject) => {
      driver.on('exit', (code) => reject(new Error(`the driver ended with ${code}`)))
      driver.stdout.on('data', (chunk: Buffer) => {
        for (const line of chunk.toString().trim().split('\n')) pids.push(Number(line))
        if (pids.length >= options.workers) resolve()
      })
    })
    expect(pids.every(isAlive)).toBe(true)
    driver.removeAllListeners('exit')
    driver.kill('SIGKILL')
    while (pids.some(isAlive)) await new Promise((resolve) => setTimeout(resolve, 50))
    expect(readdirSync(folder)).toHaveLength(options.workers)
  })
})
