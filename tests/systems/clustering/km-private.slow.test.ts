import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { data, fit as learn, KMeans } from '../../../dist/index.js'
import { tempFolder } from '../../temp-folder.ts'
import { messageBytes } from '../traffic.ts'
import { type Copy, copies, tags, watched } from './watched-means.ts'

const folder = tempFolder('km-private')
const [k, d, workers, ownRows] = [2, 3, 5, 21]
/** Two groups far apart. Each worker has 14 rows of the first and 7 of the second. Sums of these values are exact. */
const rows = Array.from({ length: workers * ownRows }, (_, i) => [(i % 3 === 0 ? 1000 : 100) + i / 8, 50 + ((i * 7) % 31) / 4, -20 - i / 2])
const table = data.fromArrays({ features: Float32Array.from(rows.flat()), shape: [rows.length, d] })
const spec = { data: table, fabric: 'virtual', workers } as const
const systemOptions = { k, proofRounds: 4 }

const prime = 2n ** 127n - 1n
const inField = (value: bigint): bigint => ((value % prime) + prime) % prime
const fixedPoint = (value: number): bigint => inField(BigInt(value * 2 ** 48))

function numbersIn({ bytes }: Copy): bigint[] {
  const words = new BigUint64Array(bytes.slice().buffer)
  return Array.from({ length: words.length / 2 }, (_, i) => words[2 * i]! | (words[2 * i + 1]! << 64n))
}

/** The counts of one worker's rows in the two groups, followed by their sums. */
function statisticsOf(rank: number): number[] {
  const own = rows.slice(rank * ownRows, (rank + 1) * ownRows)
  const groups = [own.filter(([x]) => x! < 1000), own.filter(([x]) => x! >= 1000)]
  return [
    ...groups.map(({ length }) => length),
    ...groups.flatMap((group) => [0, 1, 2].map((j) => group.reduce((sum, x) => sum + x[j]!, 0))),
  ]
}

describe('the messages of a run', () => {
  let run: Promise<Copy[]> | undefined
  const messages = () => (run ??= learn({ ...spec, system: watched, systemOptions }).then(({ state }) => copies.fromState(state)))

  /** The shares that a worker sent to one other worker during the whole run. */
  const sharesOf = (all: readonly Copy[], from: number, to: number): bigint[] =>
    all.filter((copy) => copy.isPlain && copy.tag === tags.share && copy.from === from && copy.to === to).flatMap(numbersIn)

  it('contain no row, and no sum or count of a worker, not even after decryption', async () => {
    const all = await messages()
    expect(all.filter(({ isPlain }) => isPlain).length).toBeGreaterThan(300)
    const statistics = Array.from({ length: workers }, (_, rank) => statisticsOf(rank))
    const vectors = [...rows, ...statistics.flatMap((own) => [own.slice(k, k + d), own.slice(k + d)])]
    const ofVectors = vectors.flatMap((vector) => [Float32Array.from(vector), Float64Array.from(vector)])
    const ofNumbers = [
      ...statistics.flatMap((own) => [Float32Array.from(own.slice(0, k)), Int32Array.from(own.slice(0, k))]),
      ...[...rows, ...statistics].flat().flatMap((x) => [Float64Array.of(x), BigUint64Array.of(fixedPoint(x), fixedPoint(x) >> 64n)]),
    ]
    const found = (patterns: readonly ArrayBufferView[], where: readonly Copy[]) => {
      const bytes = Buffer.concat(where.map((copy) => copy.bytes))
      return patterns.filter(({ buffer }) => bytes.includes(Buffer.from(buffer)))
    }
    expect(found(ofVectors, all)).toEqual([])
    // The responses of proofs have many zero bytes, so they contain short patterns by chance. All other messages look random.
    const others = all.filter(({ tag }) => tag !== tags.responses)
    expect(found(ofNumbers, others)).toEqual([])
  })

  it('are encrypted, so an observer of all links cannot join the shares', async () => {
    const all = await messages()
    const wire = Buffer.concat(all.filter(({ isPlain }) => !isPlain).map(({ bytes }) => bytes))
    expect(all.filter(({ isPlain, bytes }) => isPlain && wire.includes(Buffer.from(bytes.subarray(0, 16))))).toEqual([])
  })

  it('let three of five workers recover the sums of another, but look uniform to two', async () => {
    const all = await messages()
    const [recovered, guessed, cells] = [new Set<bigint>(), new Set<bigint>(), [0, 0, 0, 0]]
    for (const victim of [3, 4]) {
      // Ranks 0, 1 and 2 hold the values of the polynomial at 1, 2 and 3.
      const [first, second, third] = [0, 1, 2].map((to) => sharesOf(all, victim, to)) as [bigint[], bigint[], bigint[]]
      for (const [i, a] of first.entries()) {
        recovered.add(inField(3n * a - 3n * second[i]! + third[i]!))
        guessed.add(inField(2n * a - second[i]!))
        cells[Number(2n * (a >> 126n) + (second[i]! >> 126n))]!++
      }
    }
    const secrets = [3, 4].flatMap(statisticsOf).map(fixedPoint)
    expect(secrets.filter((secret) => !recovered.has(secret))).toEqual([])
    expect(secrets.filter((secret) => guessed.has(secret))).toEqual([])
    const expected = cells.reduce((a, b) => a + b) / 4
    expect(expected).toBeGreaterThan(15)
    // χ² with three degrees of freedom exceeds 50 with a probability of 10⁻¹⁰.
    expect(cells.reduce((sum, count) => sum + (count - expected) ** 2 / expected, 0)).toBeLessThan(50)
  })
})

it.each([
  ['identity', 'identification: the proof of rank 1 is rejected'],
  ['message', 'identification: a message is rejected, because rank 1 has not sent it'],
  ['total', 'secretSum: the totals of the workers contradict each other'],
])('a forged %s ends the run', async (cheat, message) => {
  await expect(learn({ ...spec, workers: 3, system: watched, systemOptions: { k, cheat } })).rejects.toThrow(message)
})

it('sends the bytes of its formula', async () => {
  const input = { initialCenters: [...rows[1]!, ...rows[2]!] }
  const run = (maxSteps: number, proofRounds: number) =>
    learn({ ...spec, system: 'km-private', systemOptions: { k, proofRounds }, input, maxSteps })
  const [one, two, longer] = [messageBytes(await run(1, 1)), messageBytes(await run(2, 1)), messageBytes(await run(1, 2))]
  expect((two - one) / workers).toBe(2 * (workers - 1) * (16 * (k * (d + 1) + 1) + 48))
  expect((longer - one) / workers).toBe((workers - 1) * 417)
})

describe('KMeans', () => {
  const how = { system: 'km-private', systemOptions: { proofRounds: 1 }, fabric: 'virtual', workers: 3 } as const

  it('finds clusters as good as those of km-lloyd, and saves them', async () => {
    const blobs = await data.load('blobs', { rows: 600, testRows: 0, dims: 10, classes: 5 })
    const [plain, own] = [await new KMeans({ k: 5, numInit: 3 }).fit(blobs), await new KMeans({ k: 5 }).fit(blobs, how)]
    expect(own.inertia_ / plain.inertia_).toBeCloseTo(1, 3)
    const path = join(folder, 'centres.safetensors')
    own.save(path)
    expect(new KMeans().load(path).predict(blobs)).toEqual(own.labels_)
  })

  it('keeps the digits of timestamps', async () => {
    const times = [0, 1, 2, 100, 101, 102].map((seconds) => [1.7e9 + seconds])
    const { exactCenters_ } = await new KMeans({ k: 2 }).fit(times, how)
    expect(exactCenters_.toSorted()).toEqual(Float64Array.of(1.7e9 + 1, 1.7e9 + 101))
  })

  it('never makes a single row a centre', async () => {
    const lonely = [[1], [2], [3], [4], [99]]
    const centresWith = async (minRows: number) =>
      (await new KMeans({ k: 2, init: [[0], [80]] }).fit(lonely, { ...how, systemOptions: { minRows } })).clusterCenters_
    expect(await centresWith(2)).toEqual(Float32Array.of(21.8))
    expect(await centresWith(1)).toEqual(Float32Array.of(2.5, 99))
  })

  it('rejects rows that are too few, too close or too far apart', async () => {
    const fitScaled = (scale: number, k: number) =>
      new KMeans({ k }).fit(
        [1, 2, 8, 9].map((x) => [scale * x]),
        how,
      )
    await expect(fitScaled(1, 3)).rejects.toThrow('too few rows — expected at least 2 for each of 3 clusters, got 4')
    await expect(fitScaled(1e-9, 2)).rejects.toThrow('the rows differ too little')
    await expect(fitScaled(1e15, 2)).rejects.toThrow('a value is out of range')
  })

  it.each([1, 4])('rejects the threshold %i for three workers', async (threshold) => {
    await expect(new KMeans({ k }).fit(rows, { ...how, systemOptions: { threshold } })).rejects.toThrow(`expected 2 to 3, got ${threshold}`)
  })
})
