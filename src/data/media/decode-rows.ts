/** The workers decode the files of a collection, and keep the rows in their scratch files, as they do with a large table. */
import { sumOf } from '../../base/sums.ts'
import { workAhead } from '../../base/work-ahead.ts'
import type { Dataset, Tensor } from '../dataset.ts'
import { denseBytes, emptyArray, rowLength, type TensorType } from '../disk/lazy-tensor.ts'
import { makeDataset } from '../make-dataset.ts'
import { BrokenFiles, noteOfBroken } from '../readers/image-file.ts'
import type { KeptSplit, SplitTensors } from '../splits/kept-split.ts'
import { keptTensor } from '../splits/kept-tensor.ts'
import { readSplits } from '../splits/read-splits.ts'
import type { ItemTask } from '../splits/task.ts'
import { type Example, inGroups } from './collection.ts'
import { fileDecoder, inputKinds } from './inputs/index.ts'
import { filesAtOnce, withRow } from './media-file.ts'
import { targetKinds } from './targets/index.ts'
import type { Media, Survey } from './targets/target-kind.ts'

type Kinds = Required<Pick<Media, 'input' | 'target'>>
type Decoding = Kinds & { readonly skipsBroken?: boolean | undefined }

/** The limits of one split. They do not depend on the workers, so neither do the rows. */
const [splitRows, splitBytes] = [64, 2 ** 23]

function typesOf({ input, target }: Kinds, rows: number): TensorType[] {
  const ofRow = [inputKinds[input.kind].typeOf(input), targetKinds[target.kind].typeOf(target)]
  return ofRow.map(({ dtype, shape }) => ({ dtype, shape: [rows, ...shape] }))
}

const zeros = (type: TensorType): Tensor => ({ ...type, values: emptyArray(type.dtype, type.shape[0] * rowLength(type)) })

/** The summary has the files that are left out. */
export const decodeSplit: ItemTask<Decoding, readonly Example[], SplitTensors & { readonly summary: readonly string[] }> = {
  module: import.meta.url,
  name: 'decodeSplit',
  start({ skipsBroken, ...kinds }) {
    const decode = fileDecoder(kinds.input, kinds.target.kind === 'text' ? 'whole' : 'loudest')
    const { encode } = targetKinds[kinds.target.kind]
    const rowOf = (example: Example) =>
      withRow(example, async () => {
        const { parts, extent } = await decode(example)
        return [parts[0], await encode(example, kinds.target, extent!)]
      })
    return async (examples) => {
      const broken = new BrokenFiles({ isStrict: !skipsBroken })
      const rows: ArrayLike<number>[][] = []
      for (const [{ path }, decoding] of workAhead(examples, filesAtOnce, rowOf)) {
        const row = await broken.skip(path, decoding)
        if (row) rows.push(row)
      }
      const [features, target] = typesOf(kinds, rows.length).map(zeros)
      for (const [at, row] of rows.entries()) {
        features.values.set(row[0], at * rowLength(features))
        target.values.set(row[1], at * rowLength(target))
      }
      return { features, target, summary: broken.files }
    }
  },
}

/** @throws {DataError} with the row, if a file is damaged. With `skipsBroken`, only if all are */
export async function decodeRows(name: string, examples: readonly Example[], kinds: Decoding, context: Survey): Promise<Dataset> {
  const { workers, signal, note } = context
  const rowBytes = sumOf(typesOf(kinds, 1).map(denseBytes))
  const groups = inGroups(examples, Math.min(splitRows, Math.ceil(splitBytes / rowBytes)))
  const splits: KeptSplit[] = []
  const broken: string[] = []
  for await (const { kept, summary } of readSplits(workers, decodeSplit, kinds, groups, { signal, name })) {
    splits.push(kept)
    broken.push(...summary)
  }
  // Reading the first file again gives its error.
  if (broken.length === examples.length) return await decodeRows(name, [examples[0]], { ...kinds, skipsBroken: false }, context)
  if (broken.length > 0) note(noteOfBroken(broken))
  const [features, target] = typesOf(kinds, examples.length - broken.length)
  return makeDataset({
    name,
    features: keptTensor(splits, 'features', features),
    target: keptTensor<NonNullable<Dataset['target']>>(splits, 'target', target),
    classes: kinds.target.kind === 'classes' ? kinds.target.classes : undefined,
    normalize: { scale: features.dtype === 'uint8' ? 1 / 255 : 1, shift: 0 },
  })
}
