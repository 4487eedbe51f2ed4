/**
 * What a rank does with the gradients that its graphs hand out as rows (see `sparseRows`): it adds them into the flat gradients, so that whatever
 * sums, sends, compresses or applies these sees them whole. Where nobody else has a part in them, rows are all that is read and written of a table.
 */
import { gradientPrefix } from '../../graph/graph.ts'
import type { RowUse } from '../../graph/transforms/sparse-rows.ts'
import type { Kernels } from '../../kernels/kernels.ts'
import type { NumericArray, F32 } from '../../memory/dtype.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import type { ParameterLayout } from '../parameters/layout.ts'
import { type Program, walk } from '../program/program.ts'
import { passesOverZeros, type TouchedRows } from '../parameters/update-rule.ts'

/**
 * The tables of a graph that an update rule may visit row by row: their gradient is this rank's alone, and the rule leaves everything as it is where
 * the gradient is zero.
 * @param named - The arrays that the graph is bound to
 */
export function touchedRows(
  uses: readonly RowUse[],
  named: Readonly<Record<string, NumericArray>>,
  { ranges }: ParameterLayout,
  optimizer: OptimizerSpec,
): TouchedRows[] {
  return ranges
    .filter((range) => passesOverZeros(optimizer, range))
    .map((range) => ({
      range,
      numbers: uses.filter(({ parameter }) => parameter === range.name).map(({ rows }) => named[rows] as Int32Array),
    }))
    .filter(({ numbers }) => numbers.length > 0)
}

/**
 * A run of a graph that leaves the sums of its rows in `gradient:<table>`.
 * @param run - Writes rows and their gradients
 * @param touched - Tables in which nobody but this run and an update of these rows writes: what the run before left is cleared by its rows. All others
 * are cleared whole.
 * @param parts - By table, where the sums are added to what is there: an array to sum them in first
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

/** True when each rank applies the gradient of its own batch, as it is and once. */
export function appliesOwnGradient({ body, store }: Program): boolean {
  if (store !== undefined) return false
  let isFresh = false
  for (const instruction of walk(body)) {
    if ('buffer' in instruction && instruction.buffer === 'gradients') return false
    if ('into' in instruction && instruction.into === 'gradients') return false
    if (instruction.do === 'update' && !isFresh) return false
    if (instruction.do === 'run' && instruction.adds) return false
    if (instruction.do === 'run') isFresh = true
    else if (instruction.do === 'update') isFresh = false
  }
  return true
}
