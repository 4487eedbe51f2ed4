/** The tiny image models that tests/golden/pretrained_images.py wrote, and their outputs in transformers and timm. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const golden = fileURLToPath(new URL('../golden/pretrained', import.meta.url))

/** The folder of a tiny model. */
export const tinyModel = (name: string): string => join(golden, name)

/** A picture of 45 × 67 pixels. */
export const picture = join(golden, 'picture.png')

/** The first outputs of each model for {@link picture}. */
export const expectedOutputs = JSON.parse(readFileSync(join(golden, 'images.json'), 'utf8')) as Readonly<Record<string, readonly number[]>>

/** Copies a tiny model to `folder`, with other values in one of its JSON files. */
export function changedModel(name: string, folder: string, file: string, changes: object): string {
  cpSync(tinyModel(name), folder, { recursive: true })
  writeFileSync(join(folder, file), JSON.stringify({ ...JSON.parse(readFileSync(join(folder, file), 'utf8')), ...changes }))
  return folder
}

/** The largest difference between the expected numbers and the first ones of `got`. */
export function largestDifference(got: ArrayLike<number>, expected: ArrayLike<number>): number {
  return Array.from(expected).reduce((largest, value, at) => Math.max(largest, Math.abs(got[at]! - value)), 0)
}
