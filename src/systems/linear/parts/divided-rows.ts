/** The choice of `lin-sgd` and `lin-dual` between dividing the classes and dividing the rows. */
import { warn } from '../../../base/warn.ts'
import type { RoleShape, Site } from '../../../engine/roles/role.ts'
import type { PlacedRows } from '../../../engine/rows/batch-source.ts'
import { option } from '../../define.ts'
import { outputsOf } from './design.ts'

export const parallel = option.choice(['classes', 'rows'], {
  default: 'classes',
  doc: 'classes: at most one worker per class computes; rows: all compute, but their number changes the model slightly',
})

/** The fields of a system with the option `parallel`. The partition is random, because a table may be sorted by class. */
export const classesOrRows = {
  rowsOf: (options: RoleShape['options']) => (options['parallel'] === 'rows' ? ('own' as const) : ('all' as const)),
  partition: { kind: 'iid' },
} as const

/** One worker has nothing to divide, so it always runs the serial method. */
export const dividesRows = ({ options, worldSize }: RoleShape): boolean => options['parallel'] === 'rows' && worldSize > 1

export function warnOfIdleWorkers(id: string, site: Site, fix: string): void {
  const { outputs } = outputsOf(site)
  if (site.rank > 0 || site.worldSize <= outputs) return
  const models = outputs === 1 ? 'there is only one model' : 'each trains whole classes'
  warn(`${id}: only ${outputs} of ${site.worldSize} workers can compute, because ${models} (${fix})`)
}

/** A view of `site` that has only this worker's rows. Rows in memory are counted from 0, and rows on the disk keep their `range`. */
export function withOwnRows<S extends Site>(site: S): S {
  const { data, range } = site
  const rows = range.end - range.start
  return data.window ? { ...site, rows } : { ...site, rows, data: rowsIn(data, range), range: { start: 0, end: rows } }
}

/** A view of some rows, in which the first one is row 0. */
function rowsIn(data: PlacedRows, { start, end }: { readonly start: number; readonly end: number }): PlacedRows {
  const { features, targets, weight, sparse, width } = data
  return {
    ...data,
    rows: end - start,
    features: features.subarray(start * width, end * width),
    targets: targets.subarray(start, end),
    ...(weight && { weight: weight.subarray(start, end) }),
    ...(sparse && { sparse: { ...sparse, starts: sparse.starts.subarray(start, end + 1) } }),
  }
}
