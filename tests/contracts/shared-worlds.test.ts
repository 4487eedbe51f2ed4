import { execFileSync } from 'node:child_process'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { compare } from '../../dist/index.js'
import type { LaunchOptions } from '../../src/fabric/index.ts'
import { describeProcess, leftOf } from '../failures/processes.ts'
import { useOwnProcesses } from '../own-processes.ts'
import { slow } from '../slow.ts'
import { fabric, hasMpi, rankModule } from './built.ts'
import type { ThreadJob } from './thread-rank.ts'

const shared = { fabric: 'mpi', workers: 2, module: await rankModule('thread-rank.ts'), job: {}, keepThreads: true } as const

async function processesOf(options: Partial<LaunchOptions<ThreadJob>> = {}): Promise<number[]> {
  const { usage, error } = await fabric.launch({ ...shared, ...options })
  expect(error).toBeUndefined()
  return usage.map(({ pid }) => pid)
}

const expectEnd = (pids: readonly number[]) => expect.poll(() => leftOf(pids.map(describeProcess)), { timeout: 20_000 }).toEqual([])

describe.runIf(hasMpi())('the MPI processes that tests share', slow, () => {
  it('serve only runs with keepThreads and the same environment', async () => {
    const first = await processesOf()
    expect(await processesOf({ keepThreads: false })).not.toEqual(first)
    expect(await processesOf()).toEqual(first)
    vi.stubEnv('TUTTI_TEST_SETTING', 'new')
    onTestFinished(() => void vi.unstubAllEnvs())
    expect(await processesOf()).not.toEqual(first)
  })

  it('end after a failure', async () => {
    const first = await processesOf()
    expect((await fabric.launch({ ...shared, job: { fails: true } })).error?.message).toContain('as it was told')
    await expectEnd(first)
  })

  it('end when a test needs its own', async () => {
    const first = await processesOf()
    using _ = useOwnProcesses()
    await expectEnd([...first, ...(await processesOf())])
  })

  it('end with their driver', async () => {
    const script = `
      import { launch } from './dist/fabric/index.js'
      import { shareWorlds } from './dist/fabric/mpi/resting-worlds.js'
      shareWorlds(true)
      const options = ${JSON.stringify(shared)}
      const { usage } = await launch({ ...options, module: new URL(options.module) })
      process.stdout.write(JSON.stringify(usage.map(({ pid }) => pid)), () => process.exit())`
    const pids = JSON.parse(execFileSync(process.execPath, ['--input-type=module', '-e', script], { encoding: 'utf8' })) as number[]
    expect(pids.filter((pid) => pid > 0)).toHaveLength(2)
    await expectEnd(pids)
  })
})

it('the oldest thread outlasts a run that ends its threads, and one with another environment', slow, async () => {
  const threadOf = async (keepThreads = true) => (await fabric.launch({ ...shared, fabric: 'threads', workers: 1, keepThreads })).results[0]
  const first = await threadOf()
  expect(await threadOf(false)).not.toBe(first)
  vi.stubEnv('TUTTI_TEST_SETTING', 'new')
  expect(await threadOf().finally(vi.unstubAllEnvs)).not.toBe(first)
  expect(await threadOf()).toBe(first)
})

it('the cases of a comparison share a process in tests, until a test needs its own', slow, async () => {
  const { records } = await compare({ systems: ['lin-ols'], workloads: ['ols/linear-small'], workers: [1], repeat: 2 })
  const [first, second] = records.map(({ ranks }) => ranks[0]!.pid)
  expect([first === process.pid, second]).toEqual([false, first])
  using _ = useOwnProcesses()
  await expectEnd([first!])
})
