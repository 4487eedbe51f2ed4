/** One thread cannot decode files as fast as a GPU predicts them. So threads decode the next block while the driver computes this one. */
import { inGroups } from '../../../data/media/collection.ts'
import { fileDecoder } from '../../../data/media/inputs/index.ts'
import type { Decoded, Fitting, MediaInput } from '../../../data/media/inputs/input-kind.ts'
import type { MediaFile } from '../../../data/media/media-file.ts'
import type { Media } from '../../../data/media/targets/target-kind.ts'
import type { ItemTask, TaskWorkers } from '../../../data/splits/task.ts'
import type { AnswerOptions } from '../../../nn/inference/answerer.ts'
import { mostGpuRows } from '../../../nn/inference/gpu-batch-size.ts'
import { fittingOf } from '../../../nn/media/file-answers.ts'
import { startWorkers } from '../../../run/launch/start-workers.ts'
import type { BlockItem } from './answer-task.ts'

interface Decoding {
  readonly input: MediaInput
  readonly fitting: Fitting
}

type SentDecoded = Omit<Decoded, 'isSilent'> & { readonly isSilent: boolean }

/** A file that cannot be decoded gives undefined. The answerer then tries it again, and reports it in the order of the rows. */
export const decodeFiles: ItemTask<Decoding, readonly MediaFile[], (SentDecoded | undefined)[]> = {
  module: import.meta.url,
  name: 'decodeFiles',
  start({ input, fitting }) {
    const decode = fileDecoder(input, fitting)
    return async (files) => {
      const all: (SentDecoded | undefined)[] = []
      for (const file of files) {
        const decoded = await decode(file).catch(() => undefined)
        all.push(decoded && { ...decoded, isSilent: decoded.isSilent?.() === true })
      }
      return all
    }
  },
}

interface Ahead {
  readonly form: AnswerOptions['form']
  readonly signal: AbortSignal | undefined
  readonly onWorkers: (() => void) | undefined
}

/** Adds the decoded files to each block. Threads start only for a full block, because fewer files are decoded sooner without them. */
export async function* decodeAhead(items: AsyncIterable<BlockItem>, media: Media, options: Ahead): AsyncGenerator<BlockItem> {
  const decoding = { input: media.input, fitting: fittingOf(media, options.form) }
  await using stack = new AsyncDisposableStack()
  let threads: TaskWorkers | undefined
  async function withDecoded(item: BlockItem): Promise<BlockItem> {
    const { block } = item
    if (!('files' in block) || (!threads && block.rows < mostGpuRows.files)) return item
    if (!threads) options.onWorkers?.()
    threads ??= stack.use(startWorkers())
    // The driver hands out no work while it computes, so each thread gets its whole share at once.
    const shares = inGroups(block.files, Math.ceil(block.rows / threads.count))
    const sent = await Array.fromAsync(threads.run(decodeFiles, decoding, shares, { signal: options.signal }))
    return { ...item, block: { ...block, decoded: sent.flat().map((each) => each && { ...each, isSilent: () => each.isSilent }) } }
  }
  let earlier: Promise<BlockItem> | undefined
  for await (const item of items) {
    const ready = await earlier
    earlier = withDecoded(item)
    // The error is thrown when the block has its turn.
    earlier.catch(() => undefined)
    if (ready) yield ready
  }
  if (earlier) yield await earlier
}
