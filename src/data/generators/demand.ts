import { u, z } from '../../base/rng.ts'
import type { Generator } from './generator.ts'

/** A time series with one row per day. The feature is the date, in days since 1970. Random levels, 60 days apart, are joined by lines. */
export const demand: Generator = {
  id: 'demand',
  title: 'daily demand with weekly and yearly seasons and a drifting level',
  task: 'regression',
  defaults: { dims: 1, classes: 0, noise: 5 },
  limits: { noise: { min: 0, max: 100 } },
  rows: 5000,
  testRows: 1000,
  prepare({ seed, noise }) {
    return (row, into) => {
      const day = row + Math.floor(10_000 * u(seed, 1, 0, 0))
      const [knot, share] = [Math.floor(row / 60), (row % 60) / 60]
      const level = 100 + 10 * ((1 - share) * z(seed, 2, knot, 0) + share * z(seed, 2, knot + 1, 0))
      into[0] = day
      return (level + 20 * Math.sin((2 * Math.PI * day) / 365.25)) * (0.7 + 0.6 * u(seed, 3, day % 7, 0)) + noise * z(seed, 4, row, 0)
    }
  },
}
