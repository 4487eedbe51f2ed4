/** Public time series. Their steps are stated here, so that the baselines do not depend on the steps that tutti finds. */
import { data } from 'tutti'
import { dat8, fiveThirtyEight, type Source, vega } from '../autofit/mixed-tables.ts'

/** `position` counts the steps up to a time, which is in days since 1970 or a year. */
interface Step {
  readonly horizon: number
  readonly season: number
  position(time: number): number
}

const hours: Step = { horizon: 24, season: 24, position: (time) => Math.round(24 * time) }
const days: Step = { horizon: 14, season: 7, position: Math.round }
const businessDays: Step = { horizon: 10, season: 5, position: (time) => time - 2 * Math.floor((time + 3) / 7) }
const months: Step = { horizon: 12, season: 12, position: (time) => Math.round(time / (365.2425 / 12)) }
const years: Step = { horizon: 5, season: 1, position: Math.round }

export interface PublicSeries extends Source, Step {
  readonly target: string
  /** One column, or the columns of the year, the month and the day. */
  readonly time: string | readonly string[]
  readonly by?: string
}

const births = fiveThirtyEight('births/US_births_2000-2014_SSA.csv')
const unemployed = vega('data/unemployment-across-industries.json')

export const publicSeries: Readonly<Record<string, PublicSeries>> = {
  'hourly bike rentals': { ...dat8('data/bikeshare.csv'), ...hours, target: 'count', time: 'datetime' },
  'daily births': { ...births, ...days, target: 'births', time: ['year', 'month', 'date_of_month'] },
  'daily temperature by city': { ...vega('data/weather.csv'), ...days, target: 'temp_max', time: 'date', by: 'location' },
  'trading volume on business days': { ...vega('data/sp500-2000.csv'), ...businessDays, target: 'volume', time: 'date' },
  'monthly CO2': { ...vega('data/co2-concentration.csv'), ...months, target: 'CO2', time: 'Date' },
  'monthly unemployment by industry': { ...unemployed, ...months, target: 'count', time: 'date', by: 'series' },
  'monthly employment': { ...vega('data/us-employment.csv'), ...months, target: 'nonfarm', time: 'month' },
  'yearly global temperature': { ...vega('data/global-temp.csv'), ...years, target: 'temp', time: 'year' },
}

export interface Point {
  readonly group: string
  readonly time: Date | number
  readonly position: number
  readonly value: number
}

export const dayMs = 86_400_000

/** The rows of a file, from the earliest to the latest. */
export async function readPoints(path: string, series: PublicSeries): Promise<Point[]> {
  const { rows, features, featureNames, categories } = await data.readFile(path, { target: 'none', dtype: 'float64' })
  return Array.from({ length: rows }, (_, row) => {
    const cell = (name: string): number => features.values[row * featureNames!.length + featureNames!.indexOf(name)]
    const parts = [series.time].flat().map(cell)
    const time = parts.length === 1 ? parts[0] : Date.UTC(parts[0], parts[1] - 1, parts[2]) / dayMs
    return {
      group: series.by ? categories![featureNames!.indexOf(series.by)]![cell(series.by)] : 'all',
      time: series.season === years.season ? time : new Date(Math.round(time * dayMs)),
      position: series.position(time),
      value: cell(series.target),
    }
  }).sort((a, b) => a.position - b.position)
}
