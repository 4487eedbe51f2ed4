import { partFiles } from '../files/part-files.ts'
import { findReader } from '../readers/find-reader.ts'
import type { ReadContext } from '../read-context.ts'

const textFile = /\.(csv|tsv|tab|data|txt|dat)(\.(gz|zst|zip))?$/i

/** Whether a file or its parts are separated text, which is read line by line. */
export async function isSeparatedText(path: string, { split }: ReadContext = {}): Promise<boolean> {
  if (split) return split.layout !== undefined
  if (partFiles(path)) return 'delimiter' in (await findReader(path)).options
  // If the format cannot be detected, the CSV reader reports what is wrong with the file.
  return textFile.test(path) && (await findReader(path).catch(() => undefined))?.id !== 'libsvm'
}
