/** Reads columns beside the features: those that an output repeats, or the targets. A second reader does this, so they stay unchanged. */
import { DataError } from '../../../base/errors.ts'
import { present } from '../../../base/present.ts'
import type { ReadContext } from '../../../data/read-context.ts'
import { cellBlocks, type CellOptions } from '../../../data/tables/cell-blocks.ts'
import { type Cells, type FilledColumn, listOfCells, rowCount, sliceCells } from '../../../data/tables/cells.ts'
import { copiedCells, type CopiedTable } from '../../../data/tables/copied-table.ts'
import { type KeptPlan, keptTexts } from '../kept-columns.ts'

/** Says how the cells of a table are copied with their types. */
export interface CopyPlan {
  readonly path: string
  readonly options: CellOptions
  readonly folderKeys: readonly string[] | undefined
  readonly table: CopiedTable
}

export type SidePlan = KeptPlan | CopyPlan
export type SideBlock = readonly FilledColumn[]

export const textColumns = (texts: Readonly<Record<string, Cells>>): SideBlock =>
  Object.entries(texts).map(([name, cells]) => ({ column: { name, type: 'text' }, cells }))

export async function* sideBlocks(plan: SidePlan, context: ReadContext): AsyncGenerator<SideBlock> {
  if ('table' in plan) {
    const { path, options, folderKeys, table } = plan
    const needed = Array.from(table.values(), ({ name }) => name)
    for await (const block of cellBlocks(path, options, { ...context, folderKeys, needed })) yield copiedCells(table, block)
  } else for await (const texts of keptTexts(plan, context)) yield textColumns(texts)
}

/** Like {@link sideBlocks}, while another reader counts the lines of the same split. */
export async function* secondReader(plan: SidePlan, { split, signal }: ReadContext): AsyncGenerator<SideBlock> {
  const own = split && { ...split, lines: 0 }
  try {
    yield* sideBlocks(plan, present({ split: own, signal }))
  } finally {
    if (own?.isMiscut) split!.isMiscut = true
  }
}

/** Cuts the side columns into the same blocks as the features. @throws {DataError} if they have another number of rows */
export async function* withSide<Read extends { readonly block: { readonly rows: number } }>(
  blocks: AsyncIterable<Read> | Iterable<Read>,
  sides: AsyncGenerator<SideBlock> | undefined,
): AsyncGenerator<Read & { readonly side?: SideBlock }> {
  if (!sides) return yield* blocks
  let current: SideBlock = []
  let [start, end] = [0, 0]
  const hasMore = async (): Promise<boolean> => {
    while (start === end) {
      const next = await sides.next()
      if (next.done) return false
      current = next.value
      start = 0
      end = rowCount(current[0].cells)
    }
    return true
  }
  async function take(rows: number): Promise<SideBlock> {
    const slices: Cells[][] = []
    for (let left = rows; left > 0;) {
      if (!(await hasMore())) throw mismatch()
      const count = Math.min(left, end - start)
      slices.push(current.map(({ cells }) => sliceCells(cells, start, start + count)))
      start += count
      left -= count
    }
    return current.map(({ column }, at) => ({ column, cells: joined(slices.map((slice) => slice[at])) }))
  }
  try {
    for await (const read of blocks) yield { ...read, side: await take(read.block.rows) }
    if (await hasMore()) throw mismatch()
  } finally {
    await sides.return(undefined)
  }
}

const joined = (slices: readonly Cells[]): Cells => (slices.length === 1 ? slices[0] : { values: listOfCells(slices) })

const mismatch = (): Error =>
  new DataError('predict: the kept rows do not match the predictions — expected files that do not change while they are read')
