import { contentSample } from '../files/content-sample.ts'
import { totalBytes } from '../files/part-files.ts'

/** Number of files that are opened for an estimate. */
const sampledParts = 4

/** Estimates the rows of all files from a sample of files. Each sampled file represents an equal fraction of the bytes. */
export async function extrapolate(files: readonly string[], rowsOf: (file: string) => Promise<number>): Promise<number> {
  let rows = 0
  if (files.length <= sampledParts) {
    for (const file of files) rows += await rowsOf(file)
    return Math.round(rows)
  }
  const sizes = files.map((file) => totalBytes([file]))
  const share = sizes.reduce((sum, size) => sum + size, 0) / sampledParts
  let before = 0
  for (const [i, size] of sizes.entries()) {
    const shares = Math.round((before + size) / share) - Math.round(before / share)
    if (shares > 0) rows += ((await rowsOf(files[i])) / size) * shares * share
    before += size
  }
  return Math.round(rows)
}

/** Estimates the number of non-empty lines. @param hasQuotes - Whether line ends between double quotes belong to a field */
export async function estimateLines(file: string, hasQuotes = false): Promise<number> {
  const { head, contentBytes } = await contentSample(file)
  const whole = Buffer.from(head.buffer, head.byteOffset, head.length).toString('latin1')
  const isWhole = contentBytes === head.length
  const text = isWhole ? whole : whole.slice(0, Math.max(whole.lastIndexOf('\n'), whole.lastIndexOf('\r')) + 1 || undefined)
  // UTF-16 has zero bytes between ASCII characters.
  const letters = text.replaceAll('\0', '')
  const plain = hasQuotes && letters.includes('"') ? letters.replaceAll(/(?<!\w)"[^"]*(?:""[^"]*)*"/g, '_') : letters
  const lines = plain.match(/[^\r\n]+/g)?.length ?? 0
  return (lines * contentBytes) / Math.max(1, text.length)
}
