/** A stream learns equally well in any units, and after extreme values. */
import { describe, expect, it } from 'vitest'
import { rng } from '../../dist/base/rng.js'
import { HalfSpaceTrees, stream, type StreamPrediction, type StreamSpec } from '../../dist/index.js'
import { mean } from '../../src/base/statistics.ts'
import { release } from '../slow.ts'

type Row = { readonly heat: number; readonly wind: number; readonly y: number | string }

const random = rng(44, 1)
const noise = Array.from({ length: 5000 }, () => [random.normal(), random.normal(), random.normal()] as const)
const values = noise.map(([a, wind, c]) => ({ heat: 20 + a, wind, y: 60 + 3 * a + 0.3 * c }))
const classes = noise.map(([a, wind]) => ({ heat: 20 + a, wind, y: a > 0 ? 'hot' : 'cold' }))
const clusters = noise.map(([a, b], at) => ({ heat: 20 + 10 * (at % 3) + a, wind: 10 * Number(at % 3 === 1) + b, y: at % 3 }))
const anomalies = noise.map(([a, wind], at) => ({ heat: 20 + a + (at % 50 === 49 ? 6 : 0), wind, y: Number(at % 50 === 49) }))

const tasks: Readonly<Record<string, readonly [readonly Row[], StreamSpec]>> = {
  values: [values, { task: 'values' }],
  classes: [classes, {}],
  'a tree': [classes, { system: 'st-vfdt' }],
  'a tree by columns': [classes, { system: 'st-vht', workers: 2 }],
  'a tree by rows': [classes, { system: 'st-hht', workers: 2 }],
  clusters: [clusters, { task: 'clusters', systemOptions: { k: 3 } }],
  anomalies: [anomalies, { task: 'anomalies', systemOptions: { height: 10 } }],
}

/** For clusters, the score is the fraction of the last rows that share their cluster with the right neighbours only. */
async function learn(source: readonly object[], spec: StreamSpec = { task: 'values' }) {
  const [notes, found]: [string[], StreamPrediction['cluster'][]] = [[], []]
  const run = await stream({
    ...{ source, target: 'y', fabric: 'virtual', ...spec },
    onEvent: (event) => event.type === 'note' && notes.push(event.message),
    onPrediction: ({ cluster }) => found.push(cluster),
  })
  const separated = found.slice(-1003).filter((cluster, at, all) => cluster === all[at - 3] && cluster !== all[at - 1])
  return { run, notes, score: spec.task === 'clusters' ? separated.length / 1000 : run.windowScore! }
}

describe.each(Object.entries(tasks))('%s', (name, [rows, spec]) => {
  it('names an extreme value, and learns as well as without it', async () => {
    const clean = await learn(rows, spec)
    expect([clean.notes, clean.score > 0.9]).toEqual([[], true])
    for (const column of name === 'values' ? ['heat', 'y'] : ['heat'])
      for (const [at, value] of [
        [0, 1e6],
        [5, -1e30],
        [30, -9999],
        [2000, 1e6],
      ] as const) {
        const { score, notes } = await learn(rows.with(at, { ...rows[at]!, [column]: value }), spec)
        expect(notes).toEqual([expect.stringContaining(`${column} has the extreme value ${value} in row ${at + 1},`)])
        expect(score, `${column} in row ${at}`).toBeGreaterThan(clean.score - 0.02)
      }
  })

  it('recovers after many extreme values', async () => {
    const clean = await learn(rows, spec)
    const faults: Readonly<Record<string, readonly [start: number, end: number, value: (at: number) => number]>> = {
      'a bad start': [0, 5, () => 1e6],
      'a long bad start': [0, 100, (at) => 1e6 * noise[at]![2]],
      'a burst': [2000, 2015, (at) => 1e6 + at],
      'an outage': [2000, 2300, () => -9999],
    }
    for (const column of name === 'values' ? ['heat', 'y'] : ['heat'])
      for (const [fault, [start, end, value]] of Object.entries(faults)) {
        const source = rows.map((row, at) => (at >= start && at < end ? { ...row, [column]: value(at) } : row))
        const { score, notes } = await learn(source, spec)
        expect(notes.at(-1), fault).toMatch(new RegExp(`^${column} had extreme values .* have stopped`))
        expect(score, `${fault} in ${column}`).toBeGreaterThan(clean.score - 0.03)
      }
  })

  it('learns the same in other units', async () => {
    const clean = await learn(rows, spec)
    for (let seed = 0; seed < 4; seed++) {
      const draw = rng(seed, 2)
      const unit = () => {
        const [scale, shift] = [10 ** (draw.integer(81) - 40), (draw.uniform() - 0.5) * 10 ** draw.integer(11)]
        return (value: number): number => (value + shift) * scale
      }
      const [heat, wind, y] = [unit(), unit(), unit()]
      const changed = rows.map((row) => ({ heat: heat(row.heat), wind: wind(row.wind), y: name === 'values' ? y(Number(row.y)) : row.y }))
      expect((await learn(changed, spec)).score).toBeCloseTo(clean.score, 2)
    }
  })
})

it('never gets used to an error code', async () => {
  const { score, notes } = await learn(values.map((row, at) => (at % 100 === 99 && at < 3500 ? { ...row, heat: -8888 } : row)))
  expect([score > 0.95, notes.length]).toEqual([true, 4])
})

it('accepts a new level', async () => {
  const moved = values.map((row, at) => (at < 2000 ? row : { ...row, y: row.y + 1e6 }))
  const { score, notes } = await learn(moved, { onDrift: 'reset' })
  expect([score > 0.98, notes.at(-1)]).toEqual([true, expect.stringContaining('now count as normal')])
})

it('leaves rare flags, sparse amounts, long tails and trends alone', async () => {
  const source = noise.map(([a, b, y], at) => ({
    flag: Number(at % 400 === 399),
    amount: at % 90 === 5 ? 5000 + a : 0,
    tail: Math.exp(b),
    time: at / 3,
    y,
  }))
  expect((await learn(source)).notes).toEqual([])
})

it('keeps the range of levels that alternate, of slow waves and of large values that keep coming', async () => {
  const source = noise.map(([a, b, y], at) => ({
    level: 1000 * (Math.floor(at / 700) % 2) + a,
    wave: 1000 * Math.sin(at / 900) + b,
    large: b > 2.3 ? 1000 + a : a,
    y,
  }))
  expect((await learn(source)).notes.join()).not.toContain('have stopped')
})

it.each<[string, 'heat' | 'y', (at: number) => boolean]>([
  ['seven large targets', 'y', (at) => at % 400 === 399],
  ['seven large features', 'heat', (at) => at % 400 === 399],
  ['a large first target', 'y', (at) => at === 0],
  ['a burst of large targets', 'y', (at) => at >= 1000 && at < 1015],
])('scores every row, with %s', async (_, column, isLarge) => {
  const source = values.slice(0, 3000).map((row, at) => (isLarge(at) ? { ...row, [column]: 5000 + at } : row))
  const targets = source.map(({ y }) => y)
  const predicted: number[] = []
  const onPrediction = ({ row, value }: StreamPrediction) => predicted.push(value ?? mean(targets.slice(0, Math.max(1, row - 1))))
  const { score } = await stream({ source, target: 'y', fabric: 'virtual', onEvent() {}, onPrediction })
  const centre = mean(targets)
  const squaredError = (predict: (at: number) => number): number => mean(targets.map((y, at) => (y - predict(at)) ** 2))
  expect(score).toBeCloseTo(1 - squaredError((at) => predicted[at]!) / squaredError(() => centre), 6)
})

it('counts the rows that it does not learn, and does not take them for drift', async () => {
  const exact = noise.map(([heat, wind, c]) => ({ heat, wind, y: 3 * heat + 0.05 * c }))
  const { run } = await learn(exact.with(700, { ...exact[700]!, y: -9999 }).with(3000, { ...exact[3000]!, heat: 1e9 }))
  expect(run).toMatchObject({ drifts: 0, extremeRows: 2 })
})

it('accepts the dates of the next season, and shows an extreme date as a date', async () => {
  const dateOf = (at: number): string => (at === 250 ? '9999-12-31' : `${2007 + Math.floor(at / 100)}-11-1${at % 10}`)
  const { notes } = await learn(values.slice(0, 300).map((row, at) => ({ day: dateOf(at), ...row })))
  expect(notes.filter((note) => note.includes('extreme'))).toEqual([
    expect.stringContaining('9999-12-31 in row 251, far outside 2007-11-10 to 2009-11-19'),
  ])
})

it('does not scale up rounding errors', async () => {
  const { run } = await learn(values.map((row, at) => ({ ...row, wind: at % 2 === 0 ? 0.3 : 0.1 + 0.2 })))
  expect(run.model.predict([{ heat: 20, wind: 0.31 }])[0]?.value).toBeCloseTo(60, 0)
})

it('reads 100,000 columns', release, async () => {
  const line = (cell: (column: number) => string): string => Array.from({ length: 100_000 }, (_, column) => cell(column)).join()
  const source = [`${line((column) => `feature_${column}`)},y`, ...[1, 2, 3].map((row) => `${line(() => `0.12345678${row}`)},${row % 2}`)]
  expect(await stream({ source, fabric: 'virtual' })).toMatchObject({ rows: 3, badRows: 0 })
})

it('names a column that appears late, once', async () => {
  const { notes } = await learn(values.map((row, at) => (at < 1500 ? row : { ...row, rain: 1 })))
  expect(notes).toEqual([expect.stringContaining("column 'rain' first appears in row 1501")])
})

it('HalfSpaceTrees finds anomalies after an extreme value', async () => {
  for (const at of [0, 300]) {
    const x = values.slice(0, 1500).map(({ heat, wind }, row) => [row === at ? 1e6 : heat, wind])
    const [fitted, partial] = [
      await new HalfSpaceTrees().fit(x, { fabric: 'virtual', workers: 1 }),
      await new HalfSpaceTrees().partialFit(x),
    ]
    const asked = [
      [20, 0],
      [26, 0],
    ]
    const scores = fitted.anomalyScores(asked)
    expect(scores[1]).toBeGreaterThan(scores[0]! + 0.05)
    expect(partial.anomalyScores(asked)).toEqual(scores)
  }
})
