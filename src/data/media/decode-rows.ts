/** The workers decode the files of a collection, and keep the rows in their scratch files, as they do with a large table. */
import type { Dataset, Tensor } from '../dataset.ts'
import { denseBytes, emptyArray, rowLength, type TensorType } from '../disk/lazy-tensor.ts'
import { makeDataset } from '../make-dataset.ts'
import type { KeptSplit, SplitTensors } from '../splits/kept-split.ts'
import { keptTensor } from '../splits/kept-tensor.ts'
import { readSplits } from '../splits/read-splits.ts'
import type { ItemTask } from '../splits/task.ts'
import { type Example, inGroups } from './collection.ts'
import { fileDecoder, inputKinds } from './inputs/index.ts'
import { withRow } from './media-file.ts'
import { targetKinds } from './targets/index.ts'
import type { Media, Survey } from './targets/target-kind.ts'

type Kinds = Required<Pick<Media, 'input' | 'target'>>

/** The limits of one split. They do not depend on the workers, so neither do the rows. */
const [splitRows, splitBytes] = [64, 2 ** 23]

function typesOf({ input, target }: Kinds, rows: number): TensorType[] {
  const ofRow = [inputKinds[input.kind].typeOf(input), targetKinds[target.kind].typeOf(target)]
  return ofRow.map(({ dtype, shape }) => ({ dtype, shape: [rows, ...shape] }))
}

const zeros = (type: TensorType): Tensor => ({ ...type, values: emptyArray(type.dtype, type.shape[0] * rowLength(type)) })

export const decodeSplit: ItemTask<Kinds, readonly Example[], SplitTensors & { readonly summary: undefined }> = {
  module: import.meta.url,
  name: 'decodeSplit',
  start(kinds) {
    const decode = fileDecoder(kinds.input, kinds.target.kind === 'text' ? 'whole' : 'loudest')
    const { encode } = targetKinds[kinds.target.kind]
    return async (examples) => {
      const [features, target] = typesOf(kinds, examples.length).map(zeros)
      for (const [row, example] of examples.entries())
        await withRow(example, async () => {
          const { parts, extent } = await decode(example)
          features.values.set(parts[0], row * rowLength(features))
          target.values.set(await encode(example, kinds.target, extent!), row * rowLength(target))
        })
      return { features, target, summary: undefined }
    }
  },
}

/** @throws {DataError} with the row, if a file is damaged */
export async function decodeRows(name: string, examples: readonly Example[], kinds: Kinds, { workers, signal }: Survey): Promise<Dataset> {
  const [features, target] = typesOf(kinds, examples.length)
  const rowBytes = (denseBytes(features) + denseBytes(target)) / examples.length
  const groups = inGroups(examples, Math.min(splitRows, Math.ceil(splitBytes / rowBytes)))
  const splits: KeptSplit[] = []
  for await (const { kept } of readSplits(workers, decodeSplit, kinds, groups, { signal, name })) splits.push(kept)
  return makeDataset({
    name,
    features: keptTensor(splits, 'features', features),
    target: keptTensor<NonNullable<Dataset['target']>>(splits, 'target', target),
    classes: kinds.target.kind === 'classes' ? kinds.target.classes : undefined,
    normalize: { scale: features.dtype === 'uint8' ? 1 / 255 : 1, shift: 0 },
  })
}
