import { expect, it } from 'vitest'
import type { LaunchOptions } from '../../src/fabric/index.ts'
import { fabric, rankModule } from './built.ts'
import type { ThreadJob } from './thread-rank.ts'

const module = await rankModule('thread-rank.ts')

async function threadsOf(options: Partial<LaunchOptions<ThreadJob>>): Promise<readonly (number | undefined)[]> {
  const { results } = await fabric.launch<ThreadJob, number>({ fabric: 'threads', workers: 2, module, job: {}, ...options })
  return results
}

it('the next run reuses threads only with keepThreads', async () => {
  const first = await threadsOf({ keepThreads: true })
  expect([...(await threadsOf({ keepThreads: true }))].sort()).toEqual([...first].sort())
  // This run may reuse the threads, and then ends them.
  await threadsOf({})
  const later = await threadsOf({ keepThreads: true })
  expect(later.filter((id) => first.includes(id))).toEqual([])
})

it('runs on one worker stay on the thread that has compiled their code', async () => {
  const [first] = await threadsOf({ workers: 3, keepThreads: true })
  const alone = () => threadsOf({ workers: 1, keepThreads: true })
  expect([await alone(), await alone()]).toEqual([[first], [first]])
  await threadsOf({ workers: 1 })
  expect(await alone()).toEqual([first])
})

it('the threads of a failed run are reused, too', async () => {
  const first = await threadsOf({ keepThreads: true })
  await threadsOf({ keepThreads: true, job: { fails: true } })
  expect([...(await threadsOf({ keepThreads: true }))].sort()).toEqual([...first].sort())
})

it('a thread sees the environment variables from the start of its run', async () => {
  const [first] = await threadsOf({ workers: 1, keepThreads: true })
  process.env['TUTTI_TEST_SETTING'] = 'new'
  const [second] = await threadsOf({ workers: 1, keepThreads: true })
  delete process.env['TUTTI_TEST_SETTING']
  expect(second).not.toBe(first)
})
