import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { loadPretrained, type TrainedModel } from '../../dist/index.js'

/** The folder of an encoder with random weights, 40 positions and a vocabulary of a few words. */
export const tinyEncoder = (name = 'bert'): string => join(import.meta.dirname, '..', 'golden', 'pretrained', name)

/** The results of transformers, from tests/golden/pretrained_encoders.py. */
export const expected = JSON.parse(readFileSync(tinyEncoder('encoders.json'), 'utf8')) as {
  readonly texts: string[]
  readonly tiny: Record<string, number[]>
  readonly losses: number[]
  readonly realTexts: string[]
  readonly real: Record<string, number[]>
}

/** Copies a tiny model into a new folder below `parent`. Each change has new values for JSON files, by the name of the file. */
export function changedFiles(parent: string, model: string, ...changes: Record<string, object>[]): string {
  const folder = mkdtempSync(join(parent, `${model}-`))
  cpSync(tinyEncoder(model), folder, { recursive: true })
  for (const [name, values] of changes.flatMap((files) => Object.entries(files))) {
    const file = join(folder, name)
    mkdirSync(dirname(file), { recursive: true })
    const isMerged = existsSync(file) && !Array.isArray(values)
    writeFileSync(file, JSON.stringify(isMerged ? { ...JSON.parse(readFileSync(file, 'utf8')), ...values } : values))
  }
  return folder
}

/** Copies the tiny BERT into a new folder below `parent`, with other values in its `config.json`. */
export const changedBert = (parent: string, changes: object = {}): string => changedFiles(parent, 'bert', { 'config.json': changes })

/** Reviews of 2 to 31 words, whose first word gives their label. */
export function reviews(count: number): { id: string; text: string; label: string }[] {
  const filler = 'the film story cast is was and very'.split(' ')
  return Array.from({ length: count }, (_, row) => {
    const label = row % 2 === 0 ? 'good' : 'bad'
    const words = Array.from({ length: 1 + ((row * 7) % 30) }, (_, at) => (at % 2 ? label : filler[(row + at * at) % filler.length]))
    return { id: `r${row}`, text: [label, ...words].join(' '), label }
  })
}

/** The largest absolute difference of two arrays. */
export const farthest = (a: ArrayLike<number>, b: ArrayLike<number>): number =>
  a.length === b.length ? Math.max(...Array.from(a, (value, at) => Math.abs(value - b[at]!))) : Number.NaN

/** Like Python, this model cuts a long text instead of pooling its windows. */
export async function loadCutting(folder: string): Promise<TrainedModel> {
  const { model } = await loadPretrained(folder)
  return await loadPretrained(folder, { maxTokens: (Object.values(model.inputs)[0] as { shape: readonly number[] }).shape[0]! })
}
