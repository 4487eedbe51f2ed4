/** Workers read splits without knowing the rows before them. The driver accepts their results in order, and has a split read again if needed. */
import { DataError, ShapeError } from '../../../base/errors.ts'
import { useFiles } from '../../files/file-refs.ts'
import type { ReadContext } from '../../read-context.ts'
import type { FileSplit, OpenSplit } from './file-split.ts'

/** The result of one split. */
export interface SplitOutcome<Value> extends Pick<OpenSplit, 'lines' | 'isMiscut'> {
  /** Undefined if the reader found no rows. */
  readonly value: Value | undefined
}

/** Runs on a worker. The readers that get the context read only this split of their table. */
export async function readSplit<Value>(given: FileSplit, read: (context: ReadContext) => Promise<Value>): Promise<SplitOutcome<Value>> {
  using _ = useFiles(given.pieces)
  const split: OpenSplit = { ...given, lines: 0, isMiscut: false }
  const value = await read({ split }).catch((error: unknown) => {
    if (!(error instanceof DataError)) throw error
    if (split.isMiscut || error.details['what'] === 'there are no rows') return undefined
    throw withNames(error, split)
  })
  return { value, lines: split.lines, isMiscut: split.isMiscut }
}

/** Workers open absolute paths, but messages show those of the user. */
function withNames(error: DataError, { pieces }: FileSplit): DataError {
  const piece = pieces.find(({ path }) => path === error.details['path'])
  if (!piece) return error
  const message = error.message.replace(piece.path, () => piece.name)
  return new DataError(message, { ...error.details, path: piece.name }, error.cause)
}

/** How the splits so far affect the next ones. */
export interface Steering<Item, Value> {
  /** Adds what the splits before this one have shown. Only the first split of each batch gets it. */
  exact?(split: Item): Item
  /** Whether a value that was read without `exact` is valid (default: true). */
  accepts?(value: Value): boolean
  /** The number of the remaining splits to read in the next batch (default: all). */
  wanted?(rest: readonly Item[]): number
}

/**
 * Yields the values of the splits in order, and gives each split its true line.
 * @param run - Has the workers call {@link readSplit} for some splits
 * @throws {DataError} for the first bad row
 */
export async function* runSplits<Item extends FileSplit, Value>(
  run: (batch: readonly Item[]) => AsyncIterable<SplitOutcome<Value>>,
  splits: readonly Item[],
  steering: Steering<Item, NoInfer<Value>> = {},
): AsyncGenerator<{ readonly split: Item & { readonly line: number }; readonly value: Value }> {
  const rest = [...splits]
  let line = 1
  let isRepeated = false
  while (rest.length > 0) {
    const first = { ...rest[0], line }
    const batch: Item[] = [steering.exact?.(first) ?? first, ...rest.slice(1, isRepeated ? 1 : steering.wanted?.(rest))]
    let done = 0
    try {
      for await (const { value, lines, isMiscut } of run(batch)) {
        if (isMiscut) rest.splice(0, 2, joined(rest[0], rest[1]))
        if (isMiscut || (done > 0 && value !== undefined && steering.accepts?.(value) === false)) break
        const split = { ...rest.shift()!, line }
        done++
        line = rest[0]?.pieces[0].start ? line + lines : 1
        if (value !== undefined) yield { split, value }
      }
    } catch (error) {
      if (done === 0 || !(error instanceof DataError || error instanceof ShapeError)) throw error
    }
    isRepeated = done < batch.length
  }
}

function joined<Item extends FileSplit>(split: Item, next: Item): Item {
  return { ...split, pieces: [{ ...split.pieces[0], end: next.pieces[0].end }] }
}
