/** Chooses the column that has the texts for a model. */
import { DataError } from '../base/errors.ts'
import { faultText, listed } from '../base/text/fault-text.ts'
import { columnPlaces } from './preprocessing/column-places.ts'

/** The column is chosen from this many rows. */
export const sampleRows = 1000

/** {@link chosenColumn} for a list of objects or lists. */
export function textColumnOf(rows: readonly unknown[], asked: string | undefined): string {
  const samples = new Map<string, string[]>()
  for (const row of rows.slice(0, sampleRows))
    for (const [name, cell] of typeof row === 'object' ? Object.entries(row ?? {}) : []) {
      if (!samples.has(name)) samples.set(name, [])
      if (typeof cell === 'string') samples.get(name)!.push(cell)
    }
  return chosenColumn('the list', [...samples.keys()], asked, (name) => samples.get(name)!)
}

/** A table with one column of texts needs no particular name, so that a file of new texts may have any header. */
export function chosenColumn(
  where: string,
  names: readonly string[],
  asked: string | undefined,
  sample: (name: string) => readonly string[],
): string {
  if (asked !== undefined && names.includes(asked)) return asked
  const lengths = names.map(sample).map((texts) => texts.reduce((sum, text) => sum + text.length, 0) / Math.max(1, texts.length))
  const longest = lengths.reduce((best, length, at) => (length > lengths[best]! ? at : best), 0)
  if (lengths[longest]! > 0 && (asked === undefined || names.length === 1)) return names[longest]!
  const [expected, fix] =
    asked === undefined ? ['a column of text', 'this model reads texts'] : [`the column ${asked}`, 'rename the column, or choose another']
  throw new DataError(faultText(`text: ${where} has no texts for the model`, expected, listed(names) || 'no columns', fix))
}

/** The columns in which a language model looks for its prompts, in this order. @param trainedOn - That of its training */
export const promptColumns = (trainedOn: string | undefined): string[] => [
  ...new Set([trainedOn ?? 'text', 'text', 'messages', 'prompt', 'conversations', 'instruction']),
]

/** The column that a model has learned from, or else one with a usual name. The case of the name may differ. */
export function usualTextColumn(names: readonly string[], trainedOn: string | undefined, isPrompt = false): string | undefined {
  return firstNamed(names, isPrompt ? promptColumns(trainedOn) : [trainedOn ?? 'text', 'text'])
}

/** The first of the wanted columns that exists, as `names` spells it. */
export function firstNamed(names: readonly string[], wanted: readonly string[]): string | undefined {
  const columns = names.map((name) => ({ name }))
  for (const name of wanted) {
    const [place = -1] = columnPlaces(columns, [{ name }])
    if (place >= 0) return names[place]
  }
  return undefined
}

/** The columns that `--text` names: two, as in `query,passage`, or else one. A name among `names` may contain a comma. */
export function askedTextColumns(asked: string, names: readonly string[]): readonly [string] | readonly [string, string] {
  // `tutti run` parses the flag as a list, which drops the spaces around commas.
  const whole = names.find((name) => name === asked || name.replaceAll(/ *, */g, ',') === asked)
  const [first, second, ...more] = asked.split(/ *, */)
  return whole === undefined && first && second && more.length === 0 ? [first, second] : [whole ?? asked]
}
