/** Predicts recordings, images and clips: decodes each file, runs the network, and interprets its output. */
import { ConfigError } from '../../base/errors.ts'
import { kinds, shown } from '../../base/option-checks.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { workAhead } from '../../base/work-ahead.ts'
import { GrowableArray } from '../../data/growable-array.ts'
import { fileNouns, inGroups } from '../../data/media/collection.ts'
import { fileDecoder } from '../../data/media/inputs/index.ts'
import type { Decoded, Fitting } from '../../data/media/inputs/input-kind.ts'
import { filesAtOnce, type MediaFile, withRow } from '../../data/media/media-file.ts'
import { targetKinds } from '../../data/media/targets/index.ts'
import type { Finding, Media } from '../../data/media/targets/target-kind.ts'
import { respelled } from '../../data/preprocessing/column-places.ts'
import type { RowNotes } from '../../data/preprocessing/row-notes.ts'
import { BrokenFiles } from '../../data/readers/image-file.ts'
import type { AnswerOptions, MediaBlock, ValueBlock } from '../inference/answerer.ts'
import type { AnsweredFile, Answers } from '../inference/prediction.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { takeTurn } from '../runtime/turn.ts'
import { upTo } from '../../base/up-to.ts'

/** The number of files that are in memory at once, unless a GPU computes them. */
const usualGroupRows = 16

/** The rows of a script: paths, the bytes of files, or objects that have one of these in the column of training. */
export function filesOfRows(rows: readonly unknown[], { input, column = input.kind }: Media): MediaFile[] {
  return rows.map((given, row) => {
    const cell =
      kinds.object.fits(given) && !ArrayBuffer.isView(given) ? respelled(given as Record<string, unknown>, [column])[column] : given
    if (typeof cell === 'string') return { path: cell }
    if (cell instanceof Uint8Array) return { path: `row ${row}`, content: cell }
    const what = `predict: the ${fileNouns[input.kind]}s cannot be read`
    throw new ConfigError(faultText(what, 'the name of a file in every row', `${shown(given)} in row ${row}`, 'remove that row'))
  })
}

/** The input of the network, with one row for each file. */
export async function* fileBatches(rows: readonly unknown[], media: Media, batchSize: number): AsyncGenerator<Float32Array> {
  const decode = fileDecoder(media.input, media.target?.kind === 'text' ? 'whole' : 'loudest')
  for (const files of inGroups(filesOfRows(rows, media), batchSize)) {
    const decoded: Decoded[] = []
    for (const file of files) decoded.push(await decode(file))
    yield networkInput(decoded.map(({ parts }) => parts[0]!))
  }
}

function networkInput(parts: Decoded['parts']): Float32Array {
  const values = new Float32Array(parts.length * parts[0]!.length)
  for (const [row, part] of parts.entries()) values.set(part, row * part.length)
  if (parts[0] instanceof Uint8Array) for (let at = 0; at < values.length; at++) values[at]! *= 1 / 255
  return values
}

/** How {@link answerFiles} decodes a long recording. */
export function fittingOf({ target }: Media, form: AnswerOptions['form']): Fitting {
  return target?.kind !== 'text' ? 'loudest' : form === 'raw' ? 'whole' : 'cut'
}

/**
 * @param options - `gpuRows` is the batch size, if a GPU computes the rows
 * @param compute - Gives the outputs for rows of numbers
 */
export async function answerFiles(
  { files, skipsBroken, decoded: ahead = [] }: Omit<MediaBlock, 'rows'>,
  media: Media,
  { form, minScore, gpuRows, budget }: AnswerOptions & { readonly gpuRows?: number | undefined },
  notes: RowNotes,
  compute: (rows: Float32Array) => Promise<Float32Array>,
): Promise<Answers> {
  const { input, target } = media
  const interpret = target && form !== 'raw' ? targetKinds[target.kind].decode : undefined
  const decode = fileDecoder(input, fittingOf(media, form), budget)
  const decodeAt = async (at: number): Promise<Decoded> => ahead[at] ?? (await withRow(files[at]!, () => decode(files[at]!)))
  // A GPU leaves the cores idle, so the decoder may use all its threads.
  const [groupRows, atOnce] = gpuRows === undefined ? [usualGroupRows, filesAtOnce] : [gpuRows, Math.max(filesAtOnce, availableCores())]
  const broken = new BrokenFiles({ noun: fileNouns[input.kind], isStrict: !skipsBroken })
  const [values, findings, answered] = [new GrowableArray('float32'), [] as Finding[], [] as AnsweredFile[]]
  const silent: string[] = []
  for (const group of inGroups(upTo(files.length), groupRows)) {
    const rows: (Decoded & AnsweredFile)[] = []
    for (const [at, decoding] of workAhead(group, atOnce, decodeAt)) {
      const file = files[at]!
      const decoded = await broken.skip(file.path, decoding)
      if (decoded) rows.push({ ...decoded, file })
    }
    const outputs: Float32Array[] = []
    const allParts = rows.flatMap(({ parts }) => parts)
    for (const parts of inGroups(allParts, groupRows)) {
      await takeTurn(budget?.signal)
      const all = await compute(networkInput(parts))
      const width = all.length / parts.length
      outputs.push(...parts.map((_, row) => all.subarray(row * width, (row + 1) * width)))
    }
    for (const { parts, isSilent, ...row } of rows) {
      if (isSilent?.()) silent.push(row.file.path)
      const own = outputs.splice(0, parts.length)
      if (interpret) findings.push(interpret(own, target!, row.extent!, minScore))
      else values.append(own[0]!)
      answered.push(row)
    }
  }
  if (broken.note !== undefined) notes.say(broken.note)
  if (silent.length > 0) notes.say(`these recordings are silent or too short, so their predictions mean nothing: ${listed(silent)}`)
  return { rows: answered.length, values: values.toArray(), files: answered, ...(interpret && { findings }) }
}

/** The input of the network for a block of files. */
export async function decodedBlock(block: MediaBlock, media: Media, notes: RowNotes): Promise<ValueBlock> {
  const { rows, values } = await answerFiles(block, media, { form: 'raw' }, notes, async (input) => input)
  return { rows, values }
}
