/** Options accept their words in camelCase, and as scikit-learn writes them: `mostFrequent` and `most_frequent`. */
import type { Kind } from './option-checks.ts'

type SnakeCase<Word> = Word extends `${infer First}${infer Rest}`
  ? `${First extends Lowercase<First> ? First : `_${Lowercase<First>}`}${SnakeCase<Rest>}`
  : ''

type CamelCase<Word extends string> = Word extends `${infer First}_${infer Rest}` ? `${First}${Capitalize<CamelCase<Rest>>}` : `${Word}`

type Synonym<Word> = Word extends 'manhattan' ? 'l1' | 'cityblock' : Word extends 'euclidean' ? 'l2' : never

/** The other spellings of the words that an option accepts. */
export type Spellings<Value> = Value extends string ? SnakeCase<Value> | CamelCase<Value> | Synonym<Value> : never

const synonyms = new Map([
  ['l1', 'manhattan'],
  ['cityblock', 'manhattan'],
  ['l2', 'euclidean'],
])

/** The spelling of `value` that `kind` accepts. If there is none, the value stays as it is. */
export function respelled(value: unknown, kind: true | Kind | undefined): unknown {
  if (typeof value !== 'string' || typeof kind !== 'object' || kind.fits(value)) return value
  const camelCase = value.replaceAll(/_([a-z])/g, (_, letter: string) => letter.toUpperCase())
  const snakeCase = value.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`)
  return [camelCase, snakeCase, synonyms.get(value) ?? value].find((word) => kind.fits(word)) ?? value
}
