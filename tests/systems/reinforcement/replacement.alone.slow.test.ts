/** Actors that fail are replaced. No test depends on the moment of a failure: the learner continues until the new actor has worked. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Worker } from 'node:worker_threads'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { type FitSpec, fit as learn, readRun, type RunEvent, train } from '../../../dist/index.js'
import { tutti } from '../../cli/run-command.ts'
import { startCommand } from '../../cli/start-command.ts'
import { hasMpi } from '../../contracts/built.ts'
import { release, releaseExcept, slowSample } from '../../slow.ts'
import { resultOf } from '../../engine/message-systems.ts'
import { type Counted, numbered } from './numbered-unrolls.ts'

const folder = mkdtempSync(join(tmpdir(), 'replacement-'))
afterAll(() => rmSync(folder, { recursive: true }))

const threads = new Map<number, Worker>()
process.on('worker', (worker) => threads.set(worker.threadId, worker))
const terminate = (event: RunEvent): void => void (event.type === 'step' && threads.get(event.loss)?.terminate())

type Spec = Partial<FitSpec> & { readonly workers?: number }
const count = (spec: Spec) => learn({ system: numbered, fabric: 'virtual', workers: 3, ...spec }, { onEvent: terminate })
const fault = (kind: 'crash' | 'throw' | 'hang', afterOperations: number, rank = 2) => ({ rank, kind, afterOperations })

/** Checks that each failure of the last rank lost at most one unroll. */
async function expectReplaced(spec: Spec, cause: string, failures = 1): Promise<void> {
  const run = await count(spec)
  const { lives, damaged } = resultOf(run) as Counted
  expect(damaged).toBe(0)
  expect(run.summary.replaced).toMatchObject(Array(failures).fill({ rank: (spec.workers ?? 3) - 1, cause: expect.stringContaining(cause) }))
  expect(new Set(lives.map(({ draw }) => draw)).size).toBe(failures + 1)
  for (const [life, { numbers, firsts, begun, version }] of lives.entries()) {
    expect([numbers, firsts]).toEqual([[...numbers.keys()], 1])
    if (life < failures) expect(begun - numbers.length).toBeLessThanOrEqual(1)
    // The learner has made an update for each unroll of the earlier life before it welcomes the new one.
    if (life > 0) expect(version).toBeGreaterThanOrEqual(lives[life - 1]!.numbers.length)
  }
}

describe.each(['virtual', 'threads'] as const)('on %s', releaseExcept(0), (fabric) => {
  it.each([5, 6])('an actor that is killed at its operation %i loses at most one unroll', slowSample(0), (operations) =>
    expectReplaced({ fabric, faults: [fault('crash', operations)] }, fabric === 'virtual' ? 'injected crash' : 'thread ended early'),
  )

  it('an actor that throws in the middle of a message is replaced twice, and its unanswered unrolls arrive', () =>
    expectReplaced({ fabric, systemOptions: { way: 'half-throw', lives: 3, ahead: 3 } }, 'the simulator broke', 2))

  it('an actor that is killed before it has met the others is replaced', async () => {
    const { summary } = await count({ fabric, faults: [fault('crash', 0)] })
    expect(summary.replaced).toMatchObject([{ rank: 2 }])
  })

  it('an actor that is killed after the learner has dismissed it does not keep the run from ending', async () => {
    // The actor sends and receives five unrolls and a sixth, so its operation 13 is `leave`.
    const { summary } = await count({ fabric, workers: 2, systemOptions: { lives: 1 }, faults: [fault('crash', 13, 1)] })
    expect(summary).toMatchObject({ status: 'done', replaced: [{ rank: 1 }] })
  })

  it.each([
    [3, 'rank 2 failed 3 times within a minute: the simulator broke'],
    [0, 'rank 2 failed again at once after it was replaced: the simulator broke'],
  ])('an actor that always fails in its unroll %i ends the run', releaseExcept(0), async (failAt, message) => {
    await expect(count({ fabric, systemOptions: { way: 'throw', lives: 4, failAt } })).rejects.toMatchObject({ message })
  })
})

it('an actor that hangs is replaced', () => expectReplaced({ faults: [fault('hang', 6)], timeoutMs: 1 }, 'no response within 1 ms'))

it.each(['half-exit', 'terminated'])('a thread that ends is replaced: %s', slowSample(0), (way) =>
  expectReplaced({ fabric: 'threads', workers: 2, systemOptions: { way } }, 'thread ended early'),
)

describe.skipIf(!hasMpi())('with MPI', () => {
  it('a thread is replaced in its process', release, () =>
    expectReplaced({ fabric: 'hybrid', threadsPerProcess: 3, systemOptions: { way: 'half-exit' } }, 'thread ended early'),
  )

  it.each([
    [{ fabric: 'mpi', workers: 2 }, 'half-throw'],
    [{ fabric: 'hybrid', workers: 4, threadsPerProcess: 2 }, 'half-exit'],
  ] as const)('an actor in another process is replaced: %j', slowSample(0), async (spread, way) => {
    const run = await count({ ...spread, systemOptions: { way } })
    const numbers = expect.toBeOneOf([
      [0, 1, 2],
      // If the learner collects the pieces as fast as they are sent, the last unroll is complete before the actor fails.
      [0, 1, 2, 3],
    ])
    expect(resultOf(run)).toMatchObject({ damaged: 0, lives: [{ numbers }, { numbers: [0, 1, 2, 3, 4] }] })
  })

  it('a killed process restarts the run from the state of the learner', async () => {
    const types: string[] = []
    const spec = { system: 'rl-impala', fabric: 'mpi', workers: 2, out: join(folder, 'mpi'), faults: [fault('crash', 9, 1)] } as const
    const { summary } = await train(
      { environment: 'cliff-walk', until: { steps: 3000 }, evaluateEvery: 1, ...spec },
      { onEvent: ({ type }) => types.push(type) },
    )
    expect(summary).toMatchObject({ status: 'done', replaced: [{ rank: 1, restartedAt: summary.resumedAt ?? 0 }] })
    expect(types.filter((type) => ['preflight', 'replaced', 'lost'].includes(type))).toEqual(['preflight', 'replaced'])
  })
})

describe('a killed learner', () => {
  it('resumes from its last checkpoint, and the record keeps the replaced actors', async () => {
    const out = join(folder, 'learner')
    const spec = { environment: 'cliff-walk', system: 'rl-impala', fabric: 'virtual', workers: 3, until: { steps: 8000 }, out } as const
    const faults = [fault('crash', 5), fault('crash', 40, 0)]
    await expect(train({ ...spec, faults, evaluateEvery: 500, checkpointEverySeconds: 1e-9 })).rejects.toMatchObject({ code: 'PEER_LOST' })
    const { summary } = await train({ ...spec, resume: out })
    expect(summary).toMatchObject({ status: 'done', replaced: [{ rank: 2, cause: 'injected crash' }] })
    expect(summary.resumedAt).toBeGreaterThan(0)
  })

  it('resumes after SIGKILL of the whole process', async () => {
    const out = join(folder, 'killed')
    const flags = ['--system', 'rl-impala', '--workers', '2', '--checkpoint-every-seconds', '0.001', '--out', out]
    const run = startCommand(['run', '--workload', 'rl/cart-pole', '--steps', '1000000000', '--until', 'return=501', ...flags])
    const savedStep = (): number => (JSON.parse(readFileSync(join(out, 'checkpoint/latest.json'), 'utf8')) as { step: number }).step
    await vi.waitFor(() => expect(savedStep()).toBeGreaterThan(0), { timeout: 120_000 })
    run.child.kill('SIGKILL')
    await run.ended
    const step = savedStep()
    const resumed = await tutti('run', '--resume', out, '--steps', String(step + 1000))
    expect(resumed.exitCode, resumed.stderr).toBe(0)
    expect(readRun(out).summary).toMatchObject({ status: 'done', resumedAt: step })
  })
})
