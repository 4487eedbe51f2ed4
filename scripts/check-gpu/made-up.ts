/** Rows, photos and models that a check makes itself. A network can learn each of them, but not perfectly. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { data, type Dataset } from 'tutti'
import { bertConfig, llamaConfig } from '../../benchmarks/gpu/files/model-configs.ts'
import { below, type Rng, seeded, skewedBelow } from '../../benchmarks/gpu/files/random.ts'
import { randomText } from '../../benchmarks/gpu/files/words.ts'
import { writeModel } from '../../benchmarks/gpu/files/write-model.ts'
import { whereIs } from '../../dist/data/registry/load.js'

/** This share of the labels is random, so the loss of a good model stays far from 0. */
const wrongLabels = 0.3

const noisy = (label: number, classes: number, rng: Rng): number => (rng() < wrongLabels ? below(classes, rng) : label)

/** A pixel of stripes whose width and direction show the class. */
const stripe = (label: number, y: number, x: number, rng: Rng): number =>
  100 + 60 * Math.sin((label % 2 === 0 ? y : x) * (0.4 + 0.25 * label)) + 80 * (rng() - 0.5)

function images(rows: number, rowShape: readonly number[], rng: Rng): Dataset {
  const [planes, side] = rowShape
  const width = planes * side * side
  const features = Uint8Array.from({ length: rows * width }, (_, at) =>
    stripe(Math.floor(at / width) % 10, Math.floor(at / side) % side, at % side, rng),
  )
  const target = Int32Array.from({ length: rows }, (_, row) => noisy(row % 10, 10, rng))
  const classes = Array.from({ length: 10 }, (_, label) => `class ${label}`)
  return data.fromArrays({ features, rowShape, target, classes, normalize: { scale: 1 / 64, shift: -1.5 } })
}

/** Each token is one of a few that can follow the last one. */
function runningText(rows: number, steps: number, words: number, rng: Rng): Dataset {
  const tokens = new Int32Array(rows * steps + 1)
  for (let at = 1; at < tokens.length; at++) tokens[at] = (3 * tokens[at - 1] + 1 + skewedBelow(8, rng)) % words
  const vocabulary = Array.from({ length: words }, (_, word) => `w${word}`)
  const text = data.fromArrays({
    features: tokens.slice(0, -1),
    rowShape: [steps],
    target: tokens.slice(1),
    targetWidth: steps,
    classes: vocabulary,
  })
  return { ...text, vocabulary }
}

const inStreams = (text: Dataset): Dataset => ({ ...text, order: { kind: 'sequential', streams: 20 } })

const standIns: Readonly<Partial<Record<string, (rows: number, rng: Rng) => Dataset>>> = {
  mnist: (rows, rng) => images(rows, [1, 28, 28], rng),
  cifar10: (rows, rng) => images(rows, [3, 32, 32], rng),
  tinyshakespeare: (rows, rng) => runningText(rows, 64, 65, rng),
  ptb: (rows, rng) => inStreams(runningText(rows, 35, 1000, rng)),
}

/** Rows in the form of a published dataset that this machine lacks. Undefined if the dataset itself can be used. */
export async function standInFor(id: string): Promise<(() => Dataset) | undefined> {
  const make = standIns[id]
  if (make === undefined || (await whereIs(id as data.DatasetId)).found) return undefined
  return () => ({ ...make(4000, seeded(1)), test: make(1000, seeded(2)) })
}

export function writeTable(file: string, rows: number): void {
  const rng = seeded(1)
  const line = (): string => {
    const [age, income, town] = [18 + below(60, rng), Math.round(1e5 * rng()), below(5, rng)]
    return `${age},${income},town ${town},${noisy(Number(age / 80 + income / 1e5 + town / 10 > 1.3), 2, rng) ? 'yes' : 'no'}\n`
  }
  writeFileSync(file, `age,income,town,buys\n${Array.from({ length: rows }, line).join('')}`)
}

/** One folder for each class. */
export async function writePhotos(folder: string): Promise<void> {
  const { default: sharp } = await import('sharp')
  const [rng, side, classes] = [seeded(1), 48, 4]
  for (let photo = 0; photo < 600; photo++) {
    const pixel = (at: number): number => stripe(photo % classes, Math.floor(at / side), at % side, rng)
    const pixels = Uint8Array.from({ length: 3 * side * side }, (_, at) => pixel(Math.floor(at / 3)))
    const own = join(folder, `kind-${noisy(photo % classes, classes, rng)}`)
    mkdirSync(own, { recursive: true })
    await sharp(pixels, { raw: { width: side, height: side, channels: 3 } }).toFile(join(own, `${photo}.png`))
  }
}

/** Both models are tiny, but their heads are wide enough for cuDNN's attention. */
export const writeLlama = (folder: string): void => writeModel(folder, { ...llamaConfig(true), num_hidden_layers: 2 } as never, seeded(1))
export const writeBert = (folder: string, type = 'BertForSequenceClassification'): void =>
  writeModel(folder, { ...bertConfig(true), architectures: [type] } as never, seeded(1))

/** Prompts of many lengths, with completions. */
export function writeChats(file: string): void {
  const rng = seeded(1)
  const example = () => ({ prompt: randomText(4 + below(8, rng), 500, rng), completion: randomText(8 + below(12, rng), 60, rng) })
  writeFileSync(file, Array.from({ length: 400 }, () => `${JSON.stringify(example())}\n`).join(''))
}

/** The words of one class come from a smaller vocabulary. */
export function writeReviews(file: string): void {
  const rng = seeded(1)
  const line = (_: unknown, row: number): string =>
    `${randomText(3 + below(10, rng), row % 2 ? 60 : 500, rng)},${row % 2 ? 'good' : 'bad'}\n`
  writeFileSync(file, `text,label\n${Array.from({ length: 400 }, line).join('')}`)
}
