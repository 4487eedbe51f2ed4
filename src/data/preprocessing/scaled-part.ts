/**
 * The fast path for large tables. If the steps only fill and scale float32 columns, a kernel processes whole rows, with the same results.
 */
import { cutRange } from '../disk/lazy-tensor.ts'
import { mostScaled, ScaledColumns, type Scaling } from '../../base/kernels/scale-columns.ts'
import type { Part, Pass, Step } from './rule.ts'
import type { Table } from './table.ts'

/** The combined effect of the steps on the column with index `at`. Undefined unless they only fill it and then scale it. */
function scalingOf(steps: readonly Step[], at: number): Scaling | undefined {
  let all: Scaling = {}
  for (const { rule, facts, options } of steps) {
    const next = rule.scaling?.(facts![at], options)
    if (!next || 'shift' in all) return undefined
    all = { ...next, ...all }
  }
  return all
}

function kernelFor(
  { floats, blockRows = 0 }: Table,
  columns: readonly number[],
  scalingAt: (at: number) => Scaling | undefined,
): ScaledColumns | undefined {
  if (!floats || columns.length === 0 || columns.length > mostScaled.columns) return undefined
  if (blockRows * Math.max(floats.width, columns.length) > mostScaled.values) return undefined
  const scaled = columns.flatMap((column, at) => {
    const [place, scaling] = [floats.places[column], scalingAt(at)]
    return place === undefined || !scaling ? [] : [{ ...scaling, place }]
  })
  return scaled.length === columns.length ? new ScaledColumns(scaled, floats.width) : undefined
}

/** The kernel that transforms a fitted part, if there is one. */
export function scaledPart(table: Table, { columns, steps }: Part): ScaledColumns | undefined {
  // A step that drops or adds columns changes which fact belongs to which column.
  if (steps.some(({ facts }) => facts!.length !== columns.length)) return undefined
  return kernelFor(table, columns, (at) => scalingOf(steps, at))
}

/**
 * Runs the passes of all columns in a kernel, if they all need only sums. Returns whether it did.
 * @param learned - For each column, the fitted steps before the current one
 * @param passes - For each column, the passes of the columns that those steps have made of it
 */
export function sumByKernel(
  table: Table,
  columns: readonly number[],
  learned: readonly (readonly Step[])[],
  passes: readonly (readonly (Pass | undefined)[])[],
): boolean {
  const kernel = kernelFor(table, columns, (at) => {
    const [before, pass] = [scalingOf(learned[at], 0), passes[at][0]]
    return before && !('shift' in before) && typeof pass === 'object' ? { ...before, shift: pass.origin } : undefined
  })
  if (!kernel) return false
  for (const { start, end } of cutRange({ start: 0, end: table.rows }, table.blockRows!)) kernel.add(table.floats!.read(start, end))
  // If a value is infinite, the ordinary path runs instead, because its error names the row.
  if (!columns.every((_, at) => Number.isFinite(kernel.sums(at).sum))) return false
  for (const [at, [pass]] of passes.entries()) Object.assign(pass!, kernel.sums(at))
  return true
}
