/** Writes the boxes or masks of photos into a folder: a picture of each photo, each mask as PNG, and a list in JSON. */
import { existsSync, readdirSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { isSameFile, requireLocalPath } from '../../base/files/local-path.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { withoutEnding } from '../../data/media/sources/source.ts'
import { pixelsOfMask } from '../../data/media/targets/mask.ts'
import type { Finding } from '../../data/media/targets/target-kind.ts'
import type { FileInputs } from '../../nn/inference/answerer.ts'
import type { FileReading } from '../predict/file-reading.ts'
import { type AnswerTask, startAnswering } from '../predict/jobs/answer-task.ts'
import type { RowJob } from '../predict/jobs/row-job.ts'
import { openSources } from '../predict/jobs/sources.ts'
import { markedPhoto, maskImage } from './pictures.ts'

const listFile = 'predictions.json'
const ownFile = /^predictions\.json$|\.marked\.jpg$|\.predicted\.png$|^\./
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
          const pixels = mask && pixelsOfMask(mask)
          const side = Math.min(sides.most, Math.max(sides.least, extent.width, extent.height))
          const picture = await markedPhoto(file, extent, side, { boxes, pixels }, target)
          marked.push({ file: file.path, boxes, picture, mask: pixels && (await maskImage(pixels, extent, target)) })
        }
      return marked
    }),
}

/** @throws {ConfigError} if the folder has other files than earlier predictions */
export async function writeMarked(
  job: RowJob,
  files: readonly string[],
  reading: FileReading & { readonly keepAll?: boolean },
  folder: string,
): Promise<void> {
  requireLocalPath('out', folder)
  if (reading.keep ?? reading.keepAll)
    throw new ConfigError('predict: a folder of pictures keeps no columns — expected a table as the output (name a .csv or .jsonl file)')
  const input = files.find((file) => isSameFile(file, folder) || isSameFile(dirname(file), folder))
  const other = input ?? (existsSync(folder) ? readdirSync(folder).find((name) => !ownFile.test(name)) : undefined)
  if (other !== undefined)
    throw new ConfigError(faultText(`predict: ${folder} has other files`, 'only earlier predictions', other, 'name a new folder'))
  const freeName = nameGiver()
  const lines: string[] = []
  for await (const some of job.answer(markPhotos, {}, await openSources(files, job.opened, reading, job.context)))
    for (const { file, boxes, picture, mask } of some) {
      const name = freeName(withoutEnding(basename(file)))
      const entry = { file, picture: `${name}.marked.jpg`, mask: mask && `${name}.predicted.png`, boxes }
      replaceFile(join(folder, entry.picture), picture)
      if (mask) replaceFile(join(folder, entry.mask!), mask)
      lines.push(JSON.stringify(entry))
    }
  replaceFile(join(folder, listFile), Buffer.from(`[\n${lines.join(',\n')}\n]\n`))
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
