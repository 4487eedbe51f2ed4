/** The four systems for association rules find what mlxtend finds, and each sends the bytes of its own way to divide the work. */
import { mkdtempSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import {
  AssociationRules,
  associationRules,
  data,
  type FitOptions,
  fit as run,
  frequentItemsets,
  loadEstimator,
} from '../../../dist/index.js'
import { rng } from '../../../src/base/rng.ts'
import { hasMpi } from '../../contracts/built.ts'
import { mapReduceBytes } from '../map-reduce-bytes.ts'
import { messageBytes, summedBytes } from '../traffic.ts'
import { fromBaskets } from '../../../src/data/convert/from-baskets.ts'

interface Case {
  readonly options: object
  readonly itemsets: Readonly<Record<string, number>>
  readonly rules: Readonly<Record<string, readonly number[]>>
}

// An item is one letter, so a basket or an itemset is a text.
const golden = JSON.parse(readFileSync(new URL('../../golden/association.json', import.meta.url), 'utf8')) as {
  readonly baskets: readonly string[]
  readonly cases: readonly [Case, Case]
}
const baskets = golden.baskets.map((basket) => basket.split(''))
const [long, short] = golden.cases
const ids = ['ar-count', 'ar-data', 'ar-candidate', 'ar-pfp']
const p = 3

const mine = (system: string, how: FitOptions = {}, { options } = long) =>
  new AssociationRules(options).fit(baskets, { system, fabric: 'virtual', workers: p, ...how })

function expectGolden({ itemsets_, rules_ }: Pick<AssociationRules, 'itemsets_' | 'rules_'>, { itemsets, rules } = long): void {
  const rounded = (value: number): number => Number(value.toFixed(9))
  expect(itemsets_).toHaveLength(Object.keys(itemsets).length)
  expect(Object.fromEntries(itemsets_.map(({ items, support }) => [items.join(''), rounded(support)]))).toEqual(itemsets)
  const found = rules_.map((rule) => [
    `${rule.items.join('')}>${rule.others.join('')}`,
    [rule.support, rule.confidence, rule.lift].map(rounded),
  ])
  expect(Object.fromEntries(found)).toEqual(rules)
}

const total = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0)
const level = (length: number): string[] => Object.keys(long.itemsets).filter((set) => set.length === length)
const items = [...new Set(baskets.flat())]
const blocks = [0, 1, 2].map((rank) => golden.baskets.slice(100 * rank, 100 * (rank + 1)))

/** The candidates of a pass, by their definition: all sets whose subsets are frequent. */
function candidates(length: number): string[] {
  if (length === 1) return items
  const longer = level(length - 1).flatMap((set) => items.filter((item) => item > set.at(-1)!).map((item) => set + item))
  return longer.filter((set) => set.split('').every((item) => set.replace(item, '') in long.itemsets))
}

/** The passes that Apriori makes after the first. A pass needs two sets to join. */
const passes = [2, 3, 4, 5, 6, 7, 8].filter((length) => level(length - 1).length > 1)

it('the functions equal mlxtend', () => {
  for (const each of golden.cases) {
    const { minConfidence: _, ...ofSets } = each.options as { minConfidence: number }
    expectGolden({ itemsets_: frequentItemsets(baskets, ofSets), rules_: associationRules(baskets, each.options) }, each)
  }
})

it('ar-count equals mlxtend, and sends only one count per candidate', async () => {
  const model = await mine('ar-count', { reproducible: true })
  expectGolden(model)
  expect(summedBytes(model.run_)).toBe(2 * (p - 1) * 4 * total([1, ...passes].map((length) => candidates(length).length)))
  expect(messageBytes(model.run_)).toBe(0)
})

it('ar-data equals mlxtend, and sends all baskets in every pass', async () => {
  const model = await mine('ar-data')
  expectGolden(model)
  const ofBaskets = 4 * (baskets.length + baskets.flat().length)
  expect(messageBytes(model.run_)).toBe(total(passes.map((m) => (p - 1) * (32 * p + ofBaskets + 4 * (m + 1) * level(m).length))))
})

it('ar-candidate equals mlxtend, exchanges the baskets once, and then sums nothing', async () => {
  const model = await mine('ar-candidate', { reproducible: true })
  expectGolden(model)
  expect(model.run_.summary.steps).toBe(4)
  expect(summedBytes(model.run_)).toBe(2 * (p - 1) * 4 * total([1, 2, 3].map((length) => candidates(length).length)))

  const prefixes = [...new Set(level(3).map((set) => set.slice(0, 2)))].sort()
  const setsOf = (own: readonly string[], length: number) => level(length).filter((set) => own.includes(set.slice(0, 2)))
  const workers = blocks.map(() => ({ joins: 0, own: [] as string[] }))
  for (const prefix of prefixes.sort((a, b) => setsOf([b], 3).length - setsOf([a], 3).length)) {
    const worker = workers.reduce((best, each) => (each.joins < best.joins ? each : best))
    const size = setsOf([prefix], 3).length
    worker.joins += (size * (size - 1)) / 2
    worker.own.push(prefix)
  }
  const bytes = workers.map(({ own }, rank) => {
    const needed = setsOf(own, 3).join('')
    const sizes = blocks
      .flatMap((block, from) => (from === rank ? [] : block))
      .map((basket) => basket.split('').filter((item) => needed.includes(item)).length)
    const levels = [4, 5, 6, 7].filter((m) => setsOf(own, m - 1).length > 1).map((m) => 16 + 4 * (m + 1) * setsOf(own, m).length)
    return (p - 1) * (16 + total(levels)) + 4 * total(sizes.filter((size) => size >= 4).map((size) => 1 + size))
  })
  expect(messageBytes(model.run_)).toBe(total(bytes))
})

it('ar-pfp equals mlxtend, and sends each group one prefix of a basket', async () => {
  const groups = 4
  const model = await mine('ar-pfp', { systemOptions: { groups } })
  expectGolden(model)
  const order = level(1).sort((a, b) => long.itemsets[b]! - long.itemsets[a]! || (a < b ? -1 : 1))
  const groupOf = (item: string): number => order.indexOf(item) % groups
  const sorted = (set: string): string[] => order.filter((item) => set.includes(item))
  const all = [0, 1, 2, 3]
  const prefixes = golden.baskets.flatMap((basket) =>
    all.map((group) => 1 + sorted(basket).findLastIndex((item) => groupOf(item) === group)),
  )
  const longer = Object.keys(long.itemsets).filter((set) => set.length > 1)
  const levels = new Set(longer.map((set) => `${groupOf(sorted(set).at(-1)!)} ${set.length}`)).size
  const items = new Set(golden.baskets.join('')).size
  const counts = 8 * p + 4 * items
  const counting = { splits: p, partitions: p, broadcast: 0, pairs: p * counts, outputs: counts }
  const pairs = 8 * p * groups + total(prefixes.filter((m) => m > 1).map((m) => 1 + m))
  const outputs = 8 * groups + 8 * levels + 4 * total(longer.map((set) => 1 + set.length))
  const growing = { splits: p, partitions: groups, broadcast: 4 * order.length, pairs, outputs }
  // The master counts as one more worker, except for the last message.
  expect(messageBytes(model.run_)).toBe(mapReduceBytes(p + 1, [counting, growing]) - 8)
})

it('ar-pfp equals ar-count if the baskets fill several blocks, and ranks need several bytes', async () => {
  const baskets = Array.from({ length: 12_000 }, (_, at) => [at % 7, 10 + (at % 300), 400 + (at % 500), 1000 + at])
  const found = async (system: string) =>
    (await new AssociationRules({ minSupport: 0.0005 }).fit(baskets, { system, workers: 2, fabric: 'virtual' })).itemsets_
  expect(await found('ar-pfp')).toEqual(await found('ar-count'))
})

it('ar-pfp equals ar-count if most baskets share too little for an FP-tree', async () => {
  const spec = { data: await data.load('quest', { rows: 12_000, testRows: 0 }), fabric: 'virtual', workers: 2 } as const
  const found = async (system: string) => (await run({ ...spec, system, systemOptions: { minSupport: 0.005 } })).state
  expect(await found('ar-pfp')).toEqual(await found('ar-count'))
})

it.each([3, 5, 7, 11, 15, 17, 22])('ar-pfp finds the same itemsets if a worker is lost after %i operations', async (afterOperations) => {
  const model = await mine('ar-pfp', { fabric: 'threads', faults: [{ rank: 2, kind: 'crash', afterOperations }] })
  expectGolden(model)
  expect(model.run_.ranks[2]?.error).toBeDefined()
})

describe.each(ids)('%s', (system) => {
  it('respects maxLength on one worker, and accepts a support that no item has', async () => {
    expectGolden(await mine(system, { workers: 1 }, short), short)
    expect((await mine(system, {}, { ...long, options: { minSupport: 1 } })).rules_).toEqual([])
  })

  it.runIf(hasMpi())('runs on mpi', async () => {
    expectGolden(await mine(system, { fabric: 'mpi' }))
  })

  it('resumes after any pass', async () => {
    const rows = fromBaskets(baskets)
    const spec = { system, data: rows, fabric: 'virtual', workers: p, systemOptions: { minSupport: 0.03 } } as const
    const out = mkdtempSync(join(tmpdir(), 'tutti-association-'))
    let last = await run({ ...spec, out, maxSteps: 1 })
    for (const maxSteps of [3, 4, 30]) last = await run({ ...spec, out, resume: out, maxSteps, workers: 2 })
    expect(last.state).toEqual((await run(spec)).state)
  })
})

it.each(ids.toReversed())('%s rejects a support that would explode', async (system) => {
  const same = Array.from({ length: 4 }, () => Array.from({ length: 60 }, (_, item) => item))
  const failed = new AssociationRules({ maxResults: 5000 }).fit(same, { system, fabric: 'virtual', workers: p })
  await expect(failed).rejects.toMatchObject({
    code: 'CONFIG',
    message: expect.stringMatching(/minSupport 0.01 is too low — .*raise minSupport.*\)$/),
  })
})

it('the estimator saves and loads its items, and reads dense rows', async () => {
  const path = join(mkdtempSync(join(tmpdir(), 'tutti-association-')), 'rules.safetensors')
  const model = await new AssociationRules({ minSupport: 0.5 }).fit([[7, 'a'], [7, 'a', 'b'], ['c']])
  model.save(path)
  expect((loadEstimator(path) as unknown as AssociationRules).rules_).toEqual(model.rules_)
  expect(model.rules_[0]).toEqual({ items: ['a'], others: [7], support: 2 / 3, confidence: 1, lift: 1.5 })
  expect(() => model.toOnnx()).toThrow('cannot be written as ONNX')
  const dense = data.fromArrays({ features: [2, 0, 1, 1, 0, 3, 0, 1, 0], shape: [3, 3], featureNames: ['x', 'y', 'z'] })
  expect((await model.clone().fit(dense)).itemsets_.map((set) => set.items.join())).toEqual(['x', 'z', 'x,z'])
  const withZero = data.fromSparse({ starts: Int32Array.of(0, 2), columns: Int32Array.of(0, 1), values: Float32Array.of(0, 1), width: 2 })
  expect((await model.clone().fit(withZero)).itemsets_).toEqual([{ items: [1], support: 1 }])
  await expect(model.fit([['a']], { system: 'km-lloyd' })).rejects.toThrow(
    /expected a system that learns itemsets \(try (ar-\w+(, )?){4}\)$/,
  )
})

it('counts pairs correctly if many baskets share almost no prefixes', () => {
  const random = rng(1)
  const many = Array.from({ length: 8000 }, () => Array.from({ length: 12 }, (_, column) => 10 * column + random.integer(10)))
  const counts = new Int32Array(120 * 120)
  for (const basket of many) for (const a of basket) for (const b of basket) if (a < b) counts[120 * a + b]!++
  const pairs = frequentItemsets(many, { minSupport: 100 / 8000 }).filter(({ items }) => items.length === 2)
  const placeOf = (pair: number[]): number => 120 * Math.min(...pair) + Math.max(...pair)
  const found = pairs.map(({ items, support }) => [placeOf(items.map(Number)), Math.round(support * 8000)] as const)
  expect(new Map(found)).toEqual(new Map([...counts.entries()].filter(([, count]) => count >= 100)))
})
