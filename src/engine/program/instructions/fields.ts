/**
 * The valid values of instruction fields. A field that refers to an array, a subgraph or a grouping is checked against the names that the
 * Program declares.
 */

/** The names that a Program declares. */
export interface Declared {
  /** All flat arrays: `gradients`, `parameters` and the declared ones. */
  readonly arrays: readonly string[]
  /** Only the declared arrays. */
  readonly own: readonly string[]
  /** The values between subgraphs. */
  readonly edges: ReadonlySet<string>
  readonly pieces: readonly string[]
  readonly groups: readonly string[]
  readonly buckets: number
}

/** One field of an instruction. */
export interface Field {
  expected(of: Declared): string
  /** The valid values, if the field is a choice. */
  words?(of: Declared): readonly string[]
  accepts(value: unknown, of: Declared): boolean
}

/** The fields of an instruction, except `do`. */
export type FieldsOf<I> = { readonly [F in Exclude<keyof I, 'do'>]-?: Field }

/** A field that may be left out. */
export const optional = (field: Field): Field => ({
  ...field,
  accepts: (value, of) => value === undefined || field.accepts(value, of),
})

/** A choice whose values depend on the Program. */
export const wordOf = (words: (of: Declared) => readonly string[]): Field => ({
  words,
  expected: (of) => words(of).join(' | '),
  accepts: (value, of) => words(of).includes(value as string),
})
export const word = (...words: readonly string[]): Field => wordOf(() => words)

/** Any value for which `accepts` returns true. */
export const like = (expected: string, accepts: (value: unknown) => boolean): Field => ({ expected: () => expected, accepts })

export const isWhole = (value: unknown, least: number): boolean => Number.isInteger(value) && (value as number) >= least
export const atLeast = (least: number): Field => like(`an integer ≥ ${least}`, (value) => isWhole(value, least))
export const flag = like('true or false', (value) => typeof value === 'boolean')
export const text = like('a name', (value) => typeof value === 'string')
export const plain = like('plain data', (value) => typeof value === 'object' && value !== null)
export const instructionList = like('an array of instructions', Array.isArray)
export const names = like('an array of names', (value) => Array.isArray(value) && value.every((each) => typeof each === 'string'))
export const ranks = like('an array of ranks', (value) => Array.isArray(value) && value.every((each) => isWhole(each, 0)))

/** The name of a flat array, of the optimiser's first slot, or of a value between subgraphs. */
export const array: Field = {
  ...wordOf(({ arrays }) => arrays),
  accepts: (value, { arrays, edges }) => arrays.includes(value as string) || edges.has(value as string) || value === 'slot 0',
}

/** The index of one of the Program's buckets. */
export const bucket: Field = {
  expected: ({ buckets }) => (buckets === 1 ? '0, for the one bucket of the Program' : `0 to ${buckets - 1}, for a bucket of the Program`),
  accepts: (value, { buckets }) => isWhole(value, 0) && (value as number) < buckets,
}
