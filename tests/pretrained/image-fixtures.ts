/** The tiny image models that tests/golden/pretrained_images.py wrote, and their outputs in transformers and timm. */
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import sharp from 'sharp'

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

/** Writes the folders `blue` and `red`, each with the images `0.png` to `8.png` in different sizes and shades. */
export async function writePets(folder: string): Promise<void> {
  for (const name of ['blue', 'red']) {
    mkdirSync(join(folder, name), { recursive: true })
    for (let number = 0; number < 9; number++) {
      const [strong, weak] = [255 - 8 * number, 6 * number]
      const background = name === 'red' ? { r: strong, g: weak, b: 0 } : { r: 0, g: weak, b: strong }
      await sharp({ create: { width: 10 + 5 * number, height: 20, channels: 3, background } }).toFile(join(folder, name, `${number}.png`))
    }
  }
}
