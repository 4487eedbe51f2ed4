import { join } from 'node:path'
import { autofit, data } from 'tutti'
import { type BenchContext, type BenchRow, mean, PythonPeer } from '../../dist/experiments/bench/bench.js'
import { findData } from '../autofit/mixed-tables.ts'
import { dayMs, type Point, type PublicSeries, publicSeries, readPoints } from './series.ts'

let seen: Readonly<Record<string, string>> = {}
export const versions = () => seen
export const threads = '1 each'

const install = 'pip install statsforecast'
const level = 0.8

interface Forecast {
  readonly forecast: number
  readonly lower: number
  readonly upper: number
}

/** A true value with the forecast of each side. */
interface Outcome {
  readonly value: number
  readonly naive: number
  readonly ours: Forecast
  readonly ets: Forecast | undefined
}

/** Compares the forecasts of `autofit` with the seasonal naive forecast and AutoETS. `--rounds` is the number of origins. */
export async function* run(context: BenchContext): AsyncGenerator<BenchRow> {
  const started = await PythonPeer.start({ script: join(context.dir, 'peers/ets.py'), install, signal: context.signal })
  const peer = 'missing' in started ? undefined : started
  seen = peer?.versions ?? {}
  try {
    for (const [name, series] of Object.entries(publicSeries)) {
      const [path, kept] = [findData(series.file), context.kept.filter((row) => row.case === name)]
      yield* kept
      if (!path) context.log(`forecast: without ${name}, because no folder of TUTTI_DATA has ${series.file}; it is ${series.origin}`)
      if (!path || kept.length > 0) continue
      const points = await readPoints(path, series)
      const byOrigin: Outcome[][] = []
      for (let round = 1; round <= (context.rounds ?? (context.quick ? 1 : 5)); round++) {
        context.log(`forecast: ${name}, origin ${round}`)
        const origin = points.at(-1)!.position - round * series.horizon
        byOrigin.push(await outcomesAfter(origin, points, series, peer, context.signal))
      }
      yield* rowsOf(name, byOrigin, peer !== undefined)
    }
  } finally {
    await peer?.close()
  }
}

/** Fits all sides on the rows up to a position, and pairs their forecasts with the later rows. */
async function outcomesAfter(
  origin: number,
  points: readonly Point[],
  { horizon, season, by, position: positionOf }: PublicSeries,
  peer: PythonPeer | undefined,
  signal: AbortSignal,
): Promise<Outcome[]> {
  const past = points.filter(({ position }) => position <= origin)
  const records = past.map(({ group, time, value }) => ({ ...(by && { group }), time, value }))
  const table = data.fromRecords(records, { target: 'value', dtype: 'float64' })
  const { model } = await autofit(table, { time: 'time', horizon, by: by && 'group', workers: 1, seed: 1, signal })
  const forecasts = await model.forecast({ level })
  const outcomes: Outcome[] = []
  for (const group of new Set(past.map((point) => point.group))) {
    const known = past.filter((point) => point.group === group)
    const values = filled(known, season)
    // tutti skips the days on which a series is closed, so its rows are found by their times.
    const rows = forecasts.filter((row) => !by || row.group?.['group'] === group)
    const ours = new Map(rows.map((row) => [positionOf(typeof row.time === 'string' ? Date.parse(row.time) / dayMs : row.time), row]))
    const ets = (await peer?.round(1, { values, horizon, season, level }))?.['forecasts'] as Forecast[] | undefined
    for (const { position, value } of points.filter((point) => point.group === group)) {
      const at = position - known.at(-1)!.position - 1
      if (at >= 0 && at < horizon)
        outcomes.push({ value, naive: values.at((at % season) - season)!, ours: ours.get(position)!, ets: ets?.[at] })
    }
  }
  return outcomes
}

/** One value per step. A gap gets the value of the season before. */
function filled(points: readonly Point[], season: number): number[] {
  const values: number[] = []
  for (const { position, value } of points) {
    while (values.length < position - points[0].position) values.push(values.at(-season) ?? values.at(-1)!)
    values.push(value)
  }
  return values
}

/** The errors after one origin are correlated, so only the origins count as independent samples. */
function standardError(ofOrigins: readonly number[]): number {
  const centre = mean(ofOrigins)
  return Math.sqrt(mean(ofOrigins.map((value) => (value - centre) ** 2)) / (ofOrigins.length - 1))
}

function rowsOf(name: string, byOrigin: readonly Outcome[][], hasEts: boolean): BenchRow[] {
  const outcomes = byOrigin.flat()
  const error = (of: (outcome: Outcome) => number): number => mean(outcomes.map((each) => Math.abs(of(each) - each.value)))
  const coverage = (side: 'ours' | 'ets', some = outcomes): number =>
    100 * mean(some.map((each) => Number(each[side]!.lower <= each.value && each.value <= each[side]!.upper)))
  const [ours, naive] = [error((each) => each.ours.forecast), error((each) => each.naive)]
  const ets = hasEts ? error((each) => each.ets!.forecast) : null
  const row = { case: name, unit: 'MAE', ours, spread: 0 }
  const againstEts = { ...row, peerName: 'AutoETS', ...(!hasEts && { note: install }) }
  const noise = byOrigin.length > 1 && {
    note: `standard error ${Math.round(standardError(byOrigin.map((some) => coverage('ours', some))))}`,
  }
  return [
    { ...row, peer: naive, peerName: 'seasonal naive', ratio: naive / ours, note: `${outcomes.length} values` },
    { ...againstEts, peer: ets, ratio: ets && ets / ours },
    { ...againstEts, unit: '% covered', ours: coverage('ours'), peer: hasEts ? coverage('ets') : null, ratio: null, ...noise },
  ]
}
