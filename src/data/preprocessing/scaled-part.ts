/**
 * The fast path for large tables. If the steps only fill and scale float32 columns, a kernel processes whole rows, with the same results.
 */
import { mostScaled, ScaledColumns, type Scaling } from '../../base/kernels/scale-columns.ts'
import type { Summary } from './passes/pass.ts'
import { firstPresent, spreadOfSums } from './passes/spread.ts'
import type { Request } from './passes/summarise.ts'
import type { Part, Step } from './rule.ts'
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

/** How the kernel gets the sums for a request; undefined if it cannot. `shift` is their origin. */
function summing(table: Table, { columns: [column], steps, passes: [{ pass }] }: Request): Scaling | undefined {
  if (pass.kind !== 'sums' && pass.kind !== 'spread') return undefined
  const before = scalingOf(steps, 0)
  if (!before || 'shift' in before) return undefined
  const shift = pass.kind === 'sums' ? pass.origin : firstPresent(table.read(column, 0, Math.min(table.rows, table.blockRows!)))
  return Number.isFinite(shift) ? { ...before, shift: shift! } : undefined
}

/** A kernel for those requests that need only the sums of one column, if there are any. */
export function summingKernel(table: Table, requests: readonly Request[]) {
  // The kernel adds in another order, which would change the last digits of tables in memory.
  if (!table.floats || table.blockRows === undefined) return undefined
  const summed = requests.map((request) => ({ request, scaling: summing(table, request) })).filter(({ scaling }) => scaling)
  const columns = summed.map(({ request }) => request.columns[0])
  const kernel = kernelFor(table, columns, (at) => summed[at].scaling)
  if (!kernel) return undefined
  const places = new Map(summed.map(({ request }, at) => [request, at]))
  return {
    has: (request: Request): boolean => places.has(request),
    add: (start: number, end: number): void => kernel.add(table.floats!.read(start, end)),
    isFinite: (): boolean => summed.every((_, at) => Number.isFinite(kernel.sums(at).sum)),
    summary(request: Request): Summary {
      const at = places.get(request)!
      return request.passes[0].pass.kind === 'sums' ? kernel.sums(at) : spreadOfSums(kernel.sums(at), summed[at].scaling!.shift!)
    },
  }
}
