/** Writes recordings, photos and clips whose labels are known. The tests, the manual's sandbox and the benchmark of whole jobs use them. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import sharp from 'sharp'
import { rng } from '../../src/base/rng.ts'

export const hasFfmpeg = (): boolean => spawnSync('ffmpeg', ['-version']).status === 0

/** Also creates the folder. */
export function write(path: string, content: string | Uint8Array): string {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
  return path
}

/** A WAV file with integer samples, which are the same in all channels. */
export function wav(samples: readonly number[], { rate = 8000, bits = 16, channels = 1 } = {}): Buffer {
  const size = bits / 8
  const file = Buffer.alloc(44 + samples.length * channels * size)
  file.write('RIFF....WAVEfmt ....................data')
  for (const [at, value] of Object.entries({ 4: file.length - 8, 16: 16, 24: rate, 28: rate * channels * size, 40: file.length - 44 }))
    file.writeUInt32LE(value, Number(at))
  for (const [at, value] of Object.entries({ 20: 1, 22: channels, 32: channels * size, 34: bits })) file.writeUInt16LE(value, Number(at))
  for (let at = 0; at < samples.length * channels; at++)
    file.writeIntLE(Math.round(samples[Math.floor(at / channels)]! * 2 ** (bits - 1)), 44 + at * size, size)
  return file
}

/** Each letter is a tone of its own pitch, and a space is a pause. */
export function tones(text: string, rate = 8000, secondsEach = 0.08): number[] {
  const length = Math.round(secondsEach * rate)
  return [...text].flatMap((letter) => {
    const hertz = letter === ' ' ? 0 : 400 * 1.9 ** 'abcd'.indexOf(letter)
    return Array.from({ length }, (_, at) => 0.5 * Math.sin((Math.PI * at) / length) * Math.sin((2 * Math.PI * hertz * at) / rate))
  })
}

const words = ['ab', 'cad', 'db']

/** Each recording is in the folder of its first word. @returns the table `path,speaker,sentence` */
export function writeRecordings(folder: string, count: number, { mostWords = 1, rate = 8000 } = {}): string {
  const random = rng(1)
  const lines = Array.from({ length: count }, (_, row) => {
    const said = Array.from({ length: 1 + random.integer(mostWords) }, () => words[random.integer(words.length)]!)
    const path = `${said[0]}/${row}.wav`
    write(join(folder, path), wav(tones(said.join(' '), rate, 0.07 + random.integer(30) / 1000), { rate }))
    return `${path},s${row % 5},${said.join(' ')}\n`
  })
  return write(join(folder, 'list.csv'), `path,speaker,sentence\n${lines.join('')}`)
}

/** Photos with a red or blue rectangle in each half, in `images/`. Their labels are in `masks/`, `masks.csv` and `annotations.json`. */
export async function writePhotos(folder: string, count: number, [width, height] = [96, 64]): Promise<void> {
  const random = rng(1)
  const [images, annotations]: [object[], object[]] = [[], []]
  for (let id = 0; id < count; id++) {
    const mask = new Uint8Array(width * height)
    for (const left of [0, width / 2]) {
      const [across, down] = [width / 6 + random.integer(width / 6), height / 4 + random.integer(height / 4)]
      const [x, y, kind] = [left + random.integer(width / 2 - across), random.integer(height - down), 1 + random.integer(2)]
      for (let line = y; line < y + down; line++) mask.fill(100 * kind, line * width + x, line * width + x + across)
      annotations.push({ id: annotations.length + 1, image_id: id, category_id: 7 * kind, bbox: [x, y, across, down] })
    }
    const pixels = new Uint8Array(3 * mask.length).map(() => 40 + random.integer(50))
    for (const [at, value] of mask.entries()) if (value > 0) pixels[3 * at + (value === 100 ? 0 : 2)] = 220
    const imageOf = (bytes: Uint8Array, channels: 1 | 3) => sharp(bytes, { raw: { width, height, channels } })
    write(join(folder, `images/${id}.jpg`), await imageOf(pixels, 3).jpeg().toBuffer())
    write(join(folder, `masks/${id}.png`), await imageOf(mask, 1).toColourspace('b-w').png().toBuffer())
    images.push({ id, file_name: `images/${id}.jpg`, width, height })
  }
  const categories = ['red', 'blue'].map((name, at) => ({ id: 7 * (at + 1), name }))
  write(join(folder, 'annotations.json'), JSON.stringify({ images, annotations, categories }))
  write(join(folder, 'masks.csv'), `image,mask\n${images.map((_, id) => `images/${id}.jpg,masks/${id}.png\n`).join('')}`)
}

/** A square moves from a random place, and wraps around. So no single frame shows its direction, which is the name of the folder. */
export function writeClips(folder: string, countEach: number, side = 32): void {
  const random = rng(1)
  for (const [name, [right, down]] of Object.entries({ left: [-1, 0], right: [1, 0], up: [0, -1], down: [0, 1] } as const))
    for (let number = 0; number < countEach; number++) {
      const [x, y, frames] = [random.integer(side), random.integer(side), 12 + random.integer(8)]
      const pixels = new Uint8Array(frames * side * side).map((_, at) => {
        const frame = Math.floor(at / side ** 2)
        const isNear = (place: number, start: number, step: number): boolean => (place + 2 * side - start - step * frame) % side < side / 4
        return isNear(at % side, x, right) && isNear(Math.floor(at / side) % side, y, down) ? 230 : 30
      })
      const path = write(join(folder, name, `${number}.${number % 2 ? 'mp4' : 'avi'}`), '')
      execFileSync('ffmpeg', [...`-v error -y -f rawvideo -pix_fmt gray -s ${side}x${side} -i - -c:v mpeg4`.split(' '), path], {
        input: pixels,
      })
    }
}
