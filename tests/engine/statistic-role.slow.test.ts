/** What the adapter behind `defineStatisticSystem` must keep: one all-reduce per step, hand-written Programs, and resuming. */
import { mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { data, fit as learn, loadSystem } from '../../dist/index.js'

const rows = await data.load('blobs', { rows: 600 })
const kMeans = { system: 'km-lloyd', data: rows, workers: 2, fabric: 'virtual', seed: 3 } as const
const folder = () => mkdtempSync(join(tmpdir(), 'tutti-statistic-'))

it('a step needs one all-reduce, which also carries the flags to stop and to save', async () => {
  const systemOptions = { k: 3, tol: 0, untilMaxSteps: true }
  const operations = async (maxSteps: number) => {
    const { traffic } = await learn({ ...kMeans, systemOptions, maxSteps })
    return Object.values(traffic.phases).reduce((sum, phase) => sum + phase.operations, 0)
  }
  expect((await operations(9)) - (await operations(4))).toBe(5 * kMeans.workers)
})

it('a run that has converged resumes with a smaller tol, and reaches the centres of a run with that tol', async () => {
  const out = folder()
  const coarse = await learn({ ...kMeans, systemOptions: { k: 7, tol: 1e3 }, out })
  const fine = { ...kMeans, systemOptions: { k: 7, tol: 0 } }
  const [resumed, whole] = [await learn({ ...fine, out, resume: out }), await learn(fine)]
  expect(resumed.summary.steps).toBeGreaterThan(coarse.summary.steps)
  expect(resumed.ofRows).toEqual(whole.ofRows)
  await expect(learn({ ...kMeans, systemOptions: { k: 4 }, resume: out })).rejects.toThrow(/centers is 7×\d+ in the checkpoint/)
})

/** A system whose statistic is `local`, and whose score adds up the statistics that `nextState` sees. Both arguments are source code. */
function handWritten(exchanges: string, local: string) {
  const file = join(folder(), 'hand-written.mjs')
  writeFileSync(
    file,
    `import { defineStatisticSystem, every, on, repeat } from '${new URL('../../dist/systems/building-blocks.js', import.meta.url).href}'
const call = (method) => ({ do: 'call', method, stage: 'body' })
const sum = { do: 'allReduce', buffer: 'statistic', algorithm: 'ring' }
const step = [call('localStat'), ${exchanges}, call('nextState'), { do: 'report' }, every(3, { do: 'evaluate', of: 'learner' })]
export default defineStatisticSystem({
  id: 'hand-written',
  module: import.meta.url,
  build: ({ maxSteps }) => ({ setup: [], body: [repeat(maxSteps, ...step)], drain: [], replicasDiffer: false, divisor: 'global' }),
  learner: {
    metric: { name: 'total', better: 'higher' },
    statisticLength: () => 1,
    open: ({ statistic, range }) => ({
      score: 0,
      state: {},
      localStat: () => statistic.fill(${local}),
      nextState() { this.score += statistic[0]; return false },
    }),
  },
})`,
  )
  return loadSystem(file)
}

it('a hand-written Program can sum and evaluate in every third step only', async () => {
  const { metrics } = await learn({ ...kMeans, system: await handWritten('every(3, sum)', '1'), maxSteps: 6 })
  expect(metrics.flatMap((row) => (row.kind === 'evaluation' ? [[row.step, row.metric]] : []))).toEqual([
    [3, 4],
    [6, 8],
  ])
})

const send = "on(1, { do: 'send', values: ['statistic'], to: 0 }, { do: 'join' })"
const receive = "on(0, { do: 'recv', values: ['statistic'], from: 1 })"

it.each(['virtual', 'threads'] as const)('a hand-written Program can send and broadcast the statistic on %s', async (fabric) => {
  // Only rank 1 starts at row 300. Its value goes to rank 0, then back to both, and the sum doubles it.
  const system = await handWritten(`${send}, ${receive}, { do: 'broadcast', buffer: 'statistic' }, sum`, 'range.start')
  const { summary } = await learn({ ...kMeans, fabric, system, maxSteps: 3 })
  expect(summary.finalMetric).toBe(3 * 600)
})

it('a hand-written Program that could hang is rejected', async () => {
  await expect(learn({ ...kMeans, system: await handWritten(receive, '1'), maxSteps: 3 })).rejects.toThrow(/can hang/)
})

it('a copy of a system with another learner runs that learner, which sees only its own options', async () => {
  const file = join(folder(), 'copy.mjs')
  writeFileSync(
    file,
    `import { systems } from '${new URL('../../dist/systems/index.js', import.meta.url).href}'
const open = ({ options }) => ({ score: 7 + Object.keys(options).length, state: {}, localStat() {}, nextState: () => true })
const learner = { metric: { name: 'count', better: 'higher' }, statisticLength: () => 1, open }
export default { ...systems['lin-ols'], id: 'copy', module: import.meta.url, options: {}, learner }`,
  )
  const { summary, traffic } = await learn({ ...kMeans, system: await loadSystem(file) })
  expect(summary.finalMetric).toBe(7)
  expect(traffic.phases).toHaveProperty('barrier')
})
