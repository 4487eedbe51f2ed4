import { basename, join } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { isWithin, requireLocalPath } from '../../base/files/local-path.ts'
import { withoutEnding } from '../../data/media/sources/source.ts'
import { pixelsOfMask } from '../../data/media/targets/mask.ts'
import type { Finding } from '../../data/media/targets/target-kind.ts'
import type { FileInputs } from '../../nn/inference/answerer.ts'
import type { FileReading } from '../predict/file-reading.ts'
import { type AnswerTask, startAnswering } from '../predict/jobs/answer-task.ts'
import type { RowJob } from '../predict/jobs/row-job.ts'
import { openSources } from '../predict/jobs/sources.ts'
import { markedPhoto, maskImage } from './pictures.ts'
import { objectIn } from '../../base/files/object-in.ts'
import { readText } from '../../base/memory/machine.ts'
import { StagedFolder } from '../../data/tables/staged-folder.ts'

const listFile = 'predictions.json'
/** The limits of the longer side of a picture, in pixels. */
const sides = { least: 480, most: 2048 }

interface Marked {
  readonly file: string
  readonly boxes: Finding['boxes']
  readonly picture: Uint8Array
  readonly mask: Uint8Array | undefined
}

export const markPhotos: AnswerTask<object, Marked[]> = {
  module: import.meta.url,
  name: 'markPhotos',
  start: (input) =>
    startAnswering(input, async (blocks, _, { answerer }) => {
      const target = (answerer.inputs as FileInputs).media.target!
      const marked: Marked[] = []
      for await (const { answers } of blocks)
        for (const [row, { boxes, mask }] of answers.findings!.entries()) {
          const [{ file }, extent] = [answers.files![row], answers.files![row].extent!]
          const side = Math.min(sides.most, Math.max(sides.least, extent.width, extent.height))
          const picture = await markedPhoto(file, extent, side, { boxes, pixels: mask && ((size) => pixelsOfMask(mask, size)) }, target)
          marked.push({ file: file.path, boxes, picture, mask: mask && (await maskImage(mask, target)) })
        }
      return marked
    }),
}

/**
 * Earlier predictions are replaced only after all photos have their pictures.
 * @throws {ConfigError} if the folder has other files, or lies within an input
 */
export async function writeMarked(
  job: RowJob,
  files: readonly string[],
  reading: FileReading & { readonly keepAll?: boolean },
  folder: string,
): Promise<void> {
  requireLocalPath('out', folder)
  if (reading.keep ?? reading.keepAll)
    throw new ConfigError('predict: a folder of pictures keeps no columns — expected a table as the output (name a .csv or .jsonl file)')
  const input = files.find((file) => isWithin(folder, file))
  if (input !== undefined)
    throw new ConfigError(`predict: the pictures in ${folder} would become photos of ${input} — expected a folder outside of it`)
  const own = listedIn(folder)
  await using staged = await StagedFolder.open(folder, { isOwn: (name) => own.has(name), isInTheWay: () => true, others: 'other files' })
  const freeName = nameGiver()
  const entries: Entry[] = []
  const moves: [string, string][] = []
  for await (const some of job.answer(markPhotos, {}, await openSources(files, job.opened, reading, job.context)))
    for (const { file, boxes, picture, mask } of some) {
      const name = freeName(withoutEnding(basename(file)))
      const entry = { file, picture: `${name}.marked.jpg`, mask: mask && `${name}.predicted.png`, boxes }
      moves.push([await staged.stage(picture), entry.picture])
      if (mask) moves.push([await staged.stage(mask), entry.mask!])
      entries.push(entry)
    }
  const list = await staged.stage(Buffer.from(`[\n${entries.map((entry) => JSON.stringify(entry)).join(',\n')}\n]\n`))
  // The list comes first, so that a job which is killed now leaves no picture that it does not name.
  await staged.finish([[list, listFile], ...moves])
}

/** One photo in the list. */
interface Entry {
  readonly picture: string
  readonly mask?: string | undefined
}

const namesOf = ({ picture, mask }: Entry): string[] => (mask ? [picture, mask] : [picture])

/** The files that an earlier job has provably written. */
function listedIn(folder: string): ReadonlySet<string> {
  const { entries } = objectIn(`{"entries":${readText(join(folder, listFile))}}`) ?? {}
  const isOwn = Array.isArray(entries) && entries.every((entry: Partial<Entry> | null) => typeof entry?.picture === 'string')
  return new Set(isOwn ? [...entries.flatMap(namesOf), listFile] : [])
}

/** Photos of different folders may have one name. Some file systems ignore its case. */
function nameGiver(): (wanted: string) => string {
  const uses = new Map<string, number>()
  return function freeName(wanted): string {
    const count = (uses.get(wanted.toLowerCase()) ?? 0) + 1
    uses.set(wanted.toLowerCase(), count)
    return count === 1 ? wanted : freeName(`${wanted}-${count}`)
  }
}
