/** The kernels that grow boosted trees, compared with an exhaustive search and between numbers of workers. */
import { expect, it } from 'vitest'
import { u } from '../../../dist/base/rng.js'
import { upTo } from '../../../src/base/up-to.ts'
import { data, type Dataset, fit as fitted, type FitRun } from '../../../dist/index.js'
import { boostedTreesFrom, scoresOf } from '../../../dist/systems/trees/parts/boosted-trees.js'

const learn = (rows: Dataset, workers: number, systemOptions = {}, maxSteps = 3): Promise<FitRun> =>
  fitted({ system: 'gbt-hist', data: rows, fabric: 'virtual', workers, maxSteps, systemOptions })

/** Column 0 rises with the row, 1 has missing values, and 2 and 3 are rare one-hot features. The others have `levels` values. */
function tableOf(rows: number, width: number, levels: number): number[][] {
  return upTo(rows).map((row) => {
    const [gap, hot] = [u(1, 1, row, 0), Math.floor(20 * u(1, 1, row, 1))]
    const first = [
      Math.floor((levels * row) / rows),
      gap < 0.2 ? Number.NaN : Math.floor(levels * gap),
      Number(hot === 0),
      Number(hot === 1),
    ]
    return upTo(width).map((f) => first[f] ?? Math.floor(levels * u(1, 1, row, f)))
  })
}

const datasetOf = (x: number[][], target: Int32Array | Float64Array): Dataset =>
  data.fromArrays({ features: Float32Array.from(x.flat()), shape: [x.length, x[0]!.length], target })

// Columns with three values are joined.
it.each([3, 12])('grows the tree of an exhaustive search on columns of %i values', async (levels) => {
  const [width, leaves, minRows, l2] = [8, 9, 12, 2]
  const x = tableOf(400, width, levels)
  const y = Float64Array.from(x, (values, row) => 3 * values[2]! + (values[1] || 9) / levels + 4 * u(2, 1, row, 0) ** 8)
  // With unequal weights, the hessians do not tell whether a side has enough rows.
  const sampleWeight = x.map((_, row) => 1 + (row % 3))
  const sum = (rows: number[], of: (row: number) => number): number => rows.reduce((all, row) => all + sampleWeight[row]! * of(row), 0)
  const prior = sum(upTo(400), (row) => y[row]!) / sum(upTo(400), () => 1)
  const stepOf = (rows: number[]): number => sum(rows, (row) => y[row]! - prior) / (sum(rows, () => 1) + l2)
  const worth = (rows: number[]): number => stepOf(rows) * sum(rows, (row) => y[row]! - prior)
  function searched(rows: number[]) {
    let best = { rows, gain: 0, sides: [rows] }
    for (const f of upTo(width))
      for (const limit of upTo(levels))
        for (const missing of [0, levels]) {
          const goesLeft = (row: number): boolean => (Number.isNaN(x[row]![f]) ? missing : x[row]![f]!) <= limit
          const [left, right] = [rows.filter(goesLeft), rows.filter((row) => !goesLeft(row))]
          const gain = worth(left) + worth(right) - worth(rows)
          if (gain > best.gain && Math.min(left.length, right.length) >= minRows) best = { rows, gain, sides: [left, right] }
        }
    return best
  }
  const open = [searched(upTo(400))]
  for (let split = 1; split < leaves; split++) {
    open.sort((a, b) => a.gain - b.gain)
    open.push(...open.pop()!.sides.map(searched))
  }
  for (const workers of [1, 2, 3]) {
    const systemOptions = { leaves, minRows, l2, learningRate: 1, copies: workers < 3 }
    const spec = {
      system: 'gbt-hist',
      data: datasetOf(x, y),
      fabric: 'virtual',
      workers,
      maxSteps: 1,
      systemOptions,
      sampleWeight,
    } as const
    const scores = scoresOf(boostedTreesFrom((await fitted(spec)).state), x.flat(), width)
    for (const { rows } of open) expect(scores[rows[0]!]).toBeCloseTo(prior + stepOf(rows), 4)
  }
})

// The rows are sorted by class, so a worker has no rows of most classes and of many leaves.
it.each([
  { rows: 901, width: 40, classes: 2, workers: 2 },
  { rows: 901, width: 5, classes: 2, workers: 8 },
  { rows: 901, width: 8, classes: 26, workers: 3 },
  { rows: 901, width: 8, classes: 3, workers: 5 },
  { rows: 30_001, width: 40, classes: 3, workers: 2 },
])('grows the trees of one worker on sorted rows: %j', async ({ rows, width, classes, workers }) => {
  const target = Int32Array.from(upTo(rows), (row) => Math.floor((classes * row) / rows))
  const table = datasetOf(tableOf(rows, width, 7), target)
  expect((await learn(table, workers, { copies: classes > 2 || workers === 2 })).state).toEqual((await learn(table, 1)).state)
})

// Threads divide the columns, the classes or the rows, depending on these sizes.
it.each([
  { rows: 901, width: 9, classes: 3, workers: 2, options: {} },
  { rows: 901, width: 8, classes: 7, workers: 3, options: { splits: 'rows' } },
  { rows: 901, width: 4, classes: 2, workers: 5, options: { features: 0.5 } },
  { rows: 901, width: 8, classes: 5, workers: 3, options: { splits: 'rows', drawn: 0.5 } },
  { rows: 9001, width: 5, classes: 2, workers: 2, options: { leaves: 12, features: 0.5 } },
  { rows: 9001, width: 5, classes: 2, workers: 3, options: { leaves: 12 } },
])('grows the trees of one worker on threads that read in place: %j', async ({ rows, width, classes, workers, options }) => {
  const target = Int32Array.from(upTo(rows), (row) => Math.floor(classes * u(3, 1, row, 0)))
  const table = datasetOf(tableOf(rows, width, 7), target)
  const run = await fitted({ system: 'gbt-hist', data: table, fabric: 'threads', workers, maxSteps: 3, systemOptions: options })
  expect(run.traffic.links.some(({ phase, bytes }) => phase === 'meet' && bytes > 0)).toBe(true)
  for (const simulated of [1, workers]) expect((await learn(table, simulated, options)).state).toEqual(run.state)
})

it.each([
  ['friedman', 30, 1],
  ['waveform-21', 5, 3],
] as const)('sends few messages for a tree of %s', async (id, most, treesPerRound) => {
  const rows = await data.load(id, { rows: 2000, testRows: 0 })
  expect((await messagesOfRound(rows, 2)) / treesPerRound).toBeLessThanOrEqual(most)
})

/** The messages that one worker sends in the second round. */
async function messagesOfRound(rows: Dataset, workers: number): Promise<number> {
  const sent = async (steps: number) => (await learn(rows, workers, {}, steps)).traffic.links.reduce((sum, link) => sum + link.messages, 0)
  return ((await sent(2)) - (await sent(1))) / workers
}

it('divides the classes of a wide table among 32 workers too', async () => {
  const target = Int32Array.from(upTo(640), (row) => Math.floor(4 * u(3, 1, row, 0)))
  expect(await messagesOfRound(datasetOf(tableOf(640, 70, 7), target), 32)).toBeLessThanOrEqual(8 * 31)
})

it('lets the first of equal columns win in AdaBoost, whichever thread takes it', async () => {
  const x = upTo(3000).map((row) => upTo(12).map((f) => u(4, 1, row, Math.floor(f / 4))))
  const target = Int32Array.from(x, (values) => Math.floor(values[0]! + values[4]! + values[8]!))
  const spec = { system: 'boost-adaboost', data: datasetOf(x, target), fabric: 'threads', maxSteps: 40 } as const
  expect((await fitted({ ...spec, workers: 3 })).state).toEqual((await fitted({ ...spec, workers: 1 })).state)
})
