/**
 * Graphs return the gradients of embedding tables as rows (see `sparseRows`). A rank adds them into the flat gradient, so that all-reduce,
 * compression and the optimiser see a dense gradient. If no other rank contributes, only these rows of the table are read and written.
 * If the ranks exchange rows, `GradientSum` adds them instead.
 */
import { gradientPrefix } from '../../nn/graph/graph.ts'
import type { RowUse } from '../../nn/graph/transforms/sparse-rows.ts'
import type { Kernels } from '../../base/kernels/kernels.ts'
import type { NumericArray, F32 } from '../../base/memory/dtype.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import type { ParameterLayout } from '../parameters/layout.ts'
import { type Program, walk } from '../program/program.ts'
import { passesOverZeros, type TouchedRows } from '../parameters/update-rule.ts'

export interface ReadRows extends TouchedRows {
  /** One row for each element of `numbers`. */
  readonly gradients: readonly F32[]
}

/**
 * The rows of each table that a run reads.
 * @param named - The arrays that the graph is bound to
 * @param optimizer - Leaves out the tables that this optimiser changes where the gradient is zero
 */
export function touchedRows(
  uses: readonly RowUse[],
  named: Readonly<Record<string, NumericArray>>,
  { ranges }: Pick<ParameterLayout, 'ranges'>,
  optimizer?: OptimizerSpec,
): ReadRows[] {
  return ranges
    .filter((range) => optimizer === undefined || passesOverZeros(optimizer, range))
    .map((range) => ({
      range,
      numbers: uses.filter(({ parameter }) => parameter === range.name).map(({ rows }) => named[rows] as Int32Array),
      gradients: uses.filter(({ parameter }) => parameter === range.name).map(({ gradient }) => named[gradient] as F32),
    }))
    .filter(({ numbers }) => numbers.length > 0)
}

/**
 * Wraps a run of a graph, so that it adds its row gradients into `gradient:<table>`.
 * @param run - Writes row numbers and their gradients
 * @param touched - Tables that only this run and its update write to. Only their used rows are cleared; other tables are cleared entirely.
 * @param parts - Scratch arrays by table, if the sums are added to an existing gradient
 */
export function withRowSums(
  run: () => Promise<void>,
  uses: readonly RowUse[],
  named: Readonly<Record<string, NumericArray>>,
  kernels: Kernels,
  touched: readonly TouchedRows[],
  parts?: Readonly<Record<string, F32>>,
): () => Promise<void> {
  if (uses.length === 0) return run
  const sums = uses.map(({ parameter, rows, gradient }) => {
    const [numbers, values] = [named[rows] as Int32Array, named[gradient] as Float32Array]
    const isTouched = touched.some(({ range }) => range.name === parameter)
    const table = parts?.[parameter] ?? (named[gradientPrefix + parameter] as F32)
    return { numbers, values, width: values.length / numbers.length, table, isTouched }
  })
  const byRows = sums.filter(({ isTouched }) => isTouched)
  const whole = new Set(sums.filter(({ isTouched }) => !isTouched).map(({ table }) => table))
  const added = Object.entries(parts ?? {}).map(([name, part]) => [named[gradientPrefix + name] as F32, part] as const)
  return async () => {
    for (const { numbers, width, table } of byRows) kernels.clearRows(numbers, width, table)
    for (const table of whole) kernels.fill(table, 0)
    await run()
    for (const { numbers, values, width, table } of sums) kernels.addRows(values, numbers, width, table)
    for (const [table, part] of added) kernels.reduce('sum', table, part, table)
  }
}

/** Whether each rank applies the unchanged gradient of its own batch exactly once. @param isAlone - The run has one rank */
export function appliesOwnGradient({ body, store }: Program, isAlone = false): boolean {
  if (store !== undefined) return false
  let isFresh = false
  for (const instruction of walk(body)) {
    if (isAlone && instruction.do === 'allReduce' && instruction.codec === undefined) continue
    if ('buffer' in instruction && instruction.buffer === 'gradients') return false
    if ('into' in instruction && instruction.into === 'gradients') return false
    if (instruction.do === 'update' && !isFresh) return false
    if (instruction.do === 'run' && instruction.adds) return false
    if (instruction.do === 'run') isFresh = true
    else if (instruction.do === 'update') isFresh = false
  }
  return true
}
