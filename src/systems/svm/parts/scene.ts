import { ConfigError, DataError } from '../../../base/errors.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import type { Site } from '../../../engine/roles/role.ts'
import { rowsAs } from '../../shared/float-rows.ts'
import { machineFrom } from './kernel-machine.ts'
import { interceptsIn, kernelSpaceOf, type MachineOptions, solveAlone } from './machine.ts'
import { learnedMachines } from './machines.ts'
import { type LocalMachine, otherColumns, squaredDistance, standardised } from './spatial-machine.ts'
import { svmRowsOf } from './svm-rows.ts'

interface SceneOptions extends MachineOptions {
  readonly xColumn: number
  readonly yColumn: number
  /** The number of cells along each axis. */
  readonly grid: number
  readonly radius: number
  readonly leastRows: number
}

/** A local SVR, and how well it fits its own rows. */
export interface LocalFit extends LocalMachine {
  readonly rows: number
  readonly squaredErrors: number
  readonly isUnfinished: boolean
}

/** Training rows with coordinates. @throws if the rows do not have a value as their target, two coordinates and another column */
export function openScene(site: Site<unknown, SceneOptions>) {
  const { data, width, options } = site
  const columns = [options.xColumn, options.yColumn]
  if (site.classes > 0)
    throw new DataError('svm-spatial: the target cannot be learned — expected values, got classes (use svm-smo or svm-dks)')
  if (width < 3) throw new DataError(`svm-spatial: too few columns — expected two coordinates and at least one other, got ${width}`)
  if (columns[0] === columns[1] || Math.max(...columns) >= width)
    throw new ConfigError(
      `svm-spatial: invalid xColumn and yColumn — expected two different columns from 0 to ${width - 1}, got ${columns.join(' and ')}`,
    )
  const [{ rows: all }] = svmRowsOf(site)
  const x = rowsAs(Float64Array, data, 0, site.rows)
  const valuesOf = (column: number, rows: Int32Array): F64 => Float64Array.from(rows, (row) => x[row * width + column])
  const coordinates = columns.map((column) => valuesOf(column, all))
  const low = coordinates.map((values) => values.reduce((a, b) => Math.min(a, b)))
  const spans = coordinates.map((values, axis) => values.reduce((a, b) => Math.max(a, b)) - low[axis])
  const grid = { columns, low, scale: spans.map((span) => options.grid / (span || 1)) }

  return {
    /** The grid that covers all rows. */
    grid,
    /** The rows within the radius of a centre, or the nearest ones if those are too few. */
    rowsNear(centre: Float64Array): Int32Array {
      const distances = Float64Array.from(all, (row) => squaredDistance(grid, x, width, row, centre))
      const within = (most: number): Int32Array => all.filter((_, at) => distances[at] <= most)
      const near = within(options.radius ** 2)
      return near.length >= options.leastRows ? near : within(distances.slice().sort()[Math.min(options.leastRows, all.length) - 1])
    },
    /** Trains an SVR on some rows, which it standardises. */
    train(centre: Float64Array, rows: Int32Array): LocalFit {
      const moments = otherColumns(grid, width).map((column) => momentsOf(valuesOf(column, rows)))
      const scaling = { means: Float64Array.from(moments, ([mean]) => mean), scales: Float64Array.from(moments, ([, scale]) => scale) }
      const own = {
        ...{ features: standardised(grid, scaling, x, rows), rows: rows.length, width: width - 2, scale: 1, shift: 0, units: 1 },
        ...{ targets: Float64Array.from(rows, (row) => data.targets[row]), targetWidth: 1 },
        weight: Float64Array.from(rows, (row) => data.weight?.[row] ?? 1),
      }
      const local = { ...site, data: own, rows: own.rows, width: own.width }
      const space = kernelSpaceOf(local)
      const machine = solveAlone(local, svmRowsOf(local)[0], space)
      const { errors, isUnfinished, intercept: offset } = machine.smo
      const intercepts = Float64Array.of(interceptsIn(space)(machine))
      const { coef, vectors } = machineFrom(learnedMachines(local, space, { coef: machine.smo.coef, intercepts, unfinished: 0 }))
      const squaredErrors = errors.reduce((sum, error) => sum + (error - offset) ** 2, 0)
      return { centre, ...scaling, intercept: intercepts[0], coef, vectors: vectors as F64, rows: rows.length, squaredErrors, isUnfinished }
    },
  }
}

/** The mean and the standard deviation, which is 1 for a constant column. */
function momentsOf(values: F64): readonly [number, number] {
  const mean = values.reduce((a, b) => a + b) / values.length
  const deviation = Math.sqrt(values.reduce((sum, value) => sum + (value - mean) ** 2, 0) / values.length)
  return [mean, deviation > 1e-12 * Math.abs(mean) ? deviation : 1]
}
