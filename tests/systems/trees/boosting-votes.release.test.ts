/** The systems that learn a vote of trees: the step that defines each, its bytes, and its use through AdaBoostClassifier. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import {
  AdaBoostClassifier,
  AdaBoostRegressor,
  data,
  type Dataset,
  fit as fitted,
  type FitRun,
  type FitSpec,
  OnnxModel,
} from '../../../dist/index.js'
import { type Committee, committeeFrom, committeeShares } from '../../../dist/systems/trees/parts/committee.js'
import { bytesExcept, bytesIn } from '../traffic.ts'

const waves = await data.load('waveform-21', { rows: 300, testRows: 300 })
const gaussians = await data.load('twonorm', { rows: 900, testRows: 300 })
const flipped = await data.load('thresholds', { rows: 3000, testRows: 300, noise: 0.003 })

const folder = mkdtempSync(join(tmpdir(), 'tutti-votes-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))

const learn = (system: string, rows: Dataset, spec: Partial<FitSpec> = {}): Promise<FitRun> =>
  fitted({ system, data: rows, fabric: 'virtual', workers: 3, maxSteps: 6, ...spec })

/** The bytes of all workers, without those that agree on stopping. */
const bytesOf = (run: FitRun): number => bytesExcept(run, 'agree')

const total = (values: Iterable<number>): number => [...values].reduce((a, b) => a + b, 0)
const widthOf = ({ features }: Dataset): number => features.shape[1]!

/** For each row, 1 if the committee predicts another class. */
function missesOf(committee: Committee, rows: Dataset): number[] {
  const shares = committeeShares(committee, rows.features.values, widthOf(rows))
  const K = shares.length / rows.rows
  return Array.from(rows.target!.values, (label, row) => {
    const own = shares.subarray(row * K, (row + 1) * K)
    return Number(own.indexOf(Math.max(...own)) !== label)
  })
}

const only = (group: Committee['groups'][number]): Committee => ({
  groups: [group],
  votes: Float64Array.of(1),
  importances: new Float64Array(),
})

describe('boost-lo-par', () => {
  it('combines a different tree of each worker, weighted by its confidence on all rows', async () => {
    const [first] = committeeFrom((await learn('boost-lo-par', waves, { maxSteps: 1 })).state).groups
    expect(new Set(first!.map(({ threshold }) => String(threshold))).size).toBe(3)
    for (const tree of first!) {
      const h = committeeShares(only([tree]), waves.features.values, 21)
      // With equal weights and three classes, the pseudo-loss of a row is ¾(1 − h(x, y)).
      const loss = total(Array.from(waves.target!.values, (label, row) => 0.75 * (1 - h[3 * row + label]!))) / waves.rows
      expect(total(tree.leaves.subarray(0, 3))).toBeCloseTo(Math.log((1 - loss) / loss), 5)
    }
  })

  it('sends trees, their losses and a weight for each row', async () => {
    const [L, K, p] = [2, 3, 3]
    const barrier = 16 * (p - 1)
    const run = await learn('boost-lo-par', waves, { systemOptions: { depth: 1 } })
    expect(bytesOf(run)).toBe(barrier + 6 * (p * (32 + 16 * (L - 1) + 4 * K * L) + 8 * waves.rows + 32) * (p - 1))
  })
})

describe('boost-preweak', () => {
  it('is AdaBoost on the rows of all workers, with their local trees as the only hypotheses', async () => {
    const { state } = await learn('boost-preweak', waves, { maxSteps: 10, systemOptions: { localRounds: 8, depth: 2 } })
    const { groups, votes } = committeeFrom(state)
    const members = { shape: [24], values: new Int32Array(24).fill(1) }
    const pool = committeeFrom({ ...state, trees: state['pool']!, members }).groups
    const misses = pool.map((group) => missesOf(only(group), waves))
    let w = new Array<number>(waves.rows).fill(1)
    expect(groups).toHaveLength(10)
    for (const [t, group] of groups.entries()) {
      const errors = misses.map((wrong) => total(w.filter((_, row) => wrong[row])) / total(w))
      const best = errors.indexOf(Math.min(...errors))
      const alpha = Math.log((2 * (1 - errors[best]!)) / errors[best]!)
      expect(group).toEqual(pool[best])
      expect(votes[t]).toBeCloseTo(alpha, 10)
      w = w.map((weight, row) => weight * Math.exp(alpha * misses[best]![row]!))
    }
  })

  it('sends its trees once, and then one error per tree and round', async () => {
    const [L, K, p, T] = [2, 2, 3, 5]
    const run = await learn('boost-preweak', gaussians, { systemOptions: { depth: 1, localRounds: T } })
    expect(bytesOf(run)).toBe(p * (4 + T * (12 + 16 * (L - 1) + 4 * K * L)) * (p - 1) + 6 * 16 * (p * T + 2) * (p - 1))
  })
})

describe('boost-adasampling', () => {
  const systemOptions = { depth: 1, share: 0.2, localRounds: 20 }

  it('sends the rows that local boosting finds hard, and boosts on these alone', async () => {
    // One row in 25 has class 1, so a uniform sample would contain only a fifth of them.
    const features = flipped.features.values.slice(0, 5 * 900) as Float32Array
    const target = Int32Array.from({ length: 900 }, (_, row) => Number(features[5 * row + 1]! > 0.8 && features[5 * row + 2]! > 0.8))
    const corner = data.fromArrays({ features, shape: [900, 5], target })
    const run = await learn('boost-adasampling', corner, { systemOptions })
    const sent = [...target.keys()].filter((row) => run.ofRows['sent']![row] === 1)
    expect(sent).toHaveLength(180)
    expect(total(sent.map((row) => target[row]!))).toBeGreaterThan(0.8 * total(target))
    const central = await learn('boost-adaboost', data.take(corner, sent), { workers: 1 })
    for (const [t, vote] of committeeFrom(central.state).votes.entries()) expect(committeeFrom(run.state).votes[t]).toBeCloseTo(vote, 9)
  })

  it('sends its samples once, and then its six trees in three bundles', async () => {
    const [L, K, p, m, d] = [2, 2, 3, 60, 20]
    const run = await learn('boost-adasampling', gaussians, { systemOptions: { ...systemOptions, sampling: 'uniform' } })
    expect(bytesOf(run)).toBe((16 + m * (4 * d + 4) + 3 * 12 + 6 * (36 + 16 * (L - 1) + 4 * K * L)) * (p - 1))
  })
})

describe('boost-resilient', () => {
  const few = { maxSteps: 50, systemOptions: { sample: 20 } }

  it('removes the wrong labels, and then makes no error on the training rows', async () => {
    const clean = await data.load('thresholds', { rows: 3000, testRows: 0, noise: 0 })
    const wrong = [...clean.target!.values.keys()].filter((row) => clean.target!.values[row] !== flipped.target!.values[row])
    const run = await learn('boost-resilient', flipped, few)
    expect(wrong.length).toBeGreaterThan(5)
    expect(run.summary.steps).toBeLessThanOrEqual(wrong.length + 1)
    expect(wrong.filter((row) => run.ofRows['removed']![row] === 0)).toEqual([])
    expect(total(missesOf(committeeFrom(run.state), flipped))).toBe(0)
    expect(total(missesOf(committeeFrom(run.state), flipped.test!))).toBeLessThan(6)
  })

  it('does not let a removed row outvote the equal rows that are left', async () => {
    const features = Float32Array.from({ length: 600 }, (_, row) => row % 2)
    const target = Int32Array.from(features, (value, row) => (row % 200 === 7 ? 1 - value : value))
    const rows = data.fromArrays({ features, shape: [600, 1], target })
    const run = await learn('boost-resilient', rows, { maxSteps: 50, systemOptions: { sample: 2 } })
    expect(total(missesOf(committeeFrom(run.state), rows))).toBe(3)
  })

  it('sends a sample and a stump per round, however many rows there are', async () => {
    const [r, m, d, p] = [9, 20, 5, 3]
    for (const rows of [500, 5000]) {
      const clean = await data.load('thresholds', { rows, testRows: 0, noise: 0 })
      const run = await learn('boost-resilient', clean, { systemOptions: { rounds: r, sample: m } })
      const disputed = bytesIn(run, 'gather')
      const precision = 16 * (p - 1)
      expect(disputed).toBe(12 * p * (p - 1))
      expect(bytesOf(run) - disputed - precision).toBe((r * (53 + m * (4 * d + 4)) + 32) * (p - 1))
    }
  })
})

describe('boost-mr-grid', () => {
  const systemOptions = { rounds: 5 }

  it('predicts the category whose own classifier has the highest score', async () => {
    const { features, target } = waves
    const scores: Float64Array[] = []
    for (const category of [0, 1, 2]) {
      const labels = Int32Array.from(target!.values, (label) => Number(label === category))
      const rows = data.fromArrays({ features: features.values as Float32Array, shape: [300, 21], target: labels })
      const { groups, votes } = committeeFrom((await learn('boost-mr-grid', rows, { workers: 1, systemOptions })).state)
      // The last five stumps are those of class 1.
      const own = { ...only([]), groups: groups.slice(5), votes: votes.slice(5) }
      const shares = committeeShares(own, features.values, 21)
      scores.push(Float64Array.from(labels, (_, row) => total(own.votes) * (shares[2 * row + 1]! - shares[2 * row]!)))
    }
    const best = Int32Array.from(target!.values, (_, row) => [0, 1, 2].sort((a, b) => scores[b]![row]! - scores[a]![row]!)[0]!)
    const committee = committeeFrom((await learn('boost-mr-grid', waves, { systemOptions })).state)
    const predicted = data.fromArrays({ features: features.values as Float32Array, shape: [300, 21], target: best })
    expect(total(missesOf(committee, predicted))).toBe(0)
    expect(total(missesOf(committee, waves))).toBeLessThan(75)
  })

  it('learns the same from sparse rows, and never tests a rare term', async () => {
    // Term 0 is only in one document, which no other term can classify.
    const dense = Float32Array.from({ length: 240 }, (_, at) => (at === 0 || (at > 3 && at % 4 === 1 + ((at >> 2) % 3)) ? 1 + (at % 5) : 0))
    const target = Int32Array.from({ length: 60 }, (_, row) => row % 3)
    const cells = [...dense.keys()].filter((at) => dense[at] !== 0)
    const [columns, values] = [Int32Array.from(cells, (at) => at % 4), Float32Array.from(cells, (at) => dense[at]!)]
    const sparse = data.fromSparse({ starts: Int32Array.from({ length: 61 }, (_, row) => row), columns, values, width: 4, target })
    const { state } = await learn('boost-mr-grid', sparse, { systemOptions })
    expect(state).toEqual(
      (await learn('boost-mr-grid', data.fromArrays({ features: dense, shape: [60, 4], target }), { systemOptions })).state,
    )
    const testsRare = (learned: FitRun['state']): boolean =>
      committeeFrom(learned).groups.some(([tree]) => tree!.feature[0] === 0 && tree!.leaves[0] !== tree!.leaves[3])
    expect(testsRare(state)).toBe(false)
    expect(testsRare((await learn('boost-mr-grid', sparse, { systemOptions: { ...systemOptions, minDocuments: 1 } })).state)).toBe(true)
  })

  it('sends the classifiers, but no documents', async () => {
    const [T, d, p] = [5, 24, 2]
    const digits = await data.load('led-24', { rows: 200, testRows: 0 })
    const [two, six] = [
      await learn('boost-mr-grid', digits, { systemOptions, workers: p, maxSteps: 2 }),
      await learn('boost-mr-grid', digits, { systemOptions, workers: p }),
    ]
    expect(bytesOf(six) - bytesOf(two)).toBe(4 * (32 + 56 * T + d + 64 + 16 * p))
    expect(bytesOf(two)).toBeLessThan(2000)
  })

  it('learns the same if a worker is lost', async () => {
    const faults = [{ rank: 2, kind: 'crash', afterOperations: 8 }] as const
    const [whole, hurt] = [await learn('boost-mr-grid', waves), await learn('boost-mr-grid', waves, { faults })]
    expect(hurt.state).toEqual(whole.state)
  })
})

const systems = [
  ['boost-lo-dist', gaussians],
  ['boost-lo-par', gaussians],
  ['boost-preweak', gaussians],
  ['boost-adasampling', gaussians],
  ['boost-resilient', flipped],
  ['boost-mr-grid', gaussians],
] as const

describe.each(systems)('%s', (system, rows) => {
  const how = { system, workers: 3, fabric: 'virtual' } as const

  it('resumes with the same bits', async () => {
    const out = join(folder, system)
    await learn(system, rows, { out, maxSteps: 1 })
    const [resumed, whole] = [await learn(system, rows, { out, resume: out }), await learn(system, rows)]
    expect(resumed.summary.steps).toBeGreaterThan(1)
    expect([resumed.state, resumed.ofRows]).toEqual([whole.state, whole.ofRows])
  })

  it('fits AdaBoostClassifier, which then saves, loads and exports', async () => {
    const model = await new AdaBoostClassifier().fit(rows, how)
    expect(model.score(rows.test!)).toBeGreaterThan(0.88)
    const [file, graph] = [join(folder, `${system}.safetensors`), join(folder, `${system}.onnx`)]
    model.save(file)
    model.save(graph)
    expect(new AdaBoostClassifier().load(file).predictProba(rows)).toEqual(model.predictProba(rows))
    expect(Int32Array.from(await OnnxModel.read(graph).predict(rows))).toEqual(model.predict(rows))
  })

  it('honours the options of the estimator, or rejects them', async () => {
    const votesOf = async (options: object): Promise<Committee> =>
      committeeFrom((await new AdaBoostClassifier({ nEstimators: 4, ...options }).fit(rows, how)).run_.state)
    const plain = await votesOf({})
    expect(plain.groups.length).toBeLessThanOrEqual(system === 'boost-mr-grid' ? 8 : system === 'boost-resilient' ? 5 : 4)
    if (system === 'boost-resilient') await expect(votesOf({ learningRate: 0.5 })).rejects.toThrow('expected learningRate 1, got 0.5')
    else expect((await votesOf({ learningRate: 0.5 })).votes[0]).toBeLessThan(0.7 * plain.votes[0]!)
    if (system === 'boost-resilient' || system === 'boost-mr-grid')
      await expect(votesOf({ maxDepth: 2 })).rejects.toThrow('expected maxDepth 1')
    else expect((await votesOf({ maxDepth: 2 })).groups[0]![0]!.feature.length).toBeGreaterThan(1)
    await expect(new AdaBoostRegressor().fit([[1], [2], [3]], [0.5, 1, 2], how)).rejects.toThrow('expected one class per row')
  })
})
