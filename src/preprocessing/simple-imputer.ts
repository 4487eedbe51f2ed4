import { ConfigError } from '../errors.ts'
import { type Kind, kinds, oneOf } from '../option-checks.ts'
import { learnMean, requireNumbers, resultOf, type Rule } from './rule.ts'
import type { ColumnInfo } from './table.ts'
import { Transformer } from './transformer.ts'

/** Options of {@link SimpleImputer}. */
export interface SimpleImputerOptions {
  /** What stands in for a missing value (default `mean`); words have no mean and no median. */
  readonly strategy?: 'mean' | 'median' | 'most_frequent' | 'constant'
  /** Of `constant` (default 0, of words `missing_value`). */
  readonly fillValue?: number | string
}

/** What is put in; null where a column had no value at all: it is left out. */
type Filler = number | string | null

const imputing: Rule<SimpleImputerOptions, Filler> = {
  kind: 'SimpleImputer',

  *learn(column, { strategy = 'mean', fillValue }) {
    const mean = yield* learnMean()
    if (mean === null) return null
    if (strategy === 'constant') return constantFor(column, fillValue)
    if (strategy !== 'most_frequent') requireNumbers(`SimpleImputer: ${strategy}`, column)
    if (strategy === 'mean') return mean
    const values = column.whole().values.filter((value) => !Number.isNaN(value))
    values.sort()
    if (strategy === 'median') return (values[(values.length - 1) >> 1] + values[values.length >> 1]) / 2
    return mostFrequent(values, column.words)
  },

  scaling: (filler) => (typeof filler === 'number' ? { filler } : undefined),

  apply(column, filler) {
    if (filler === null) return []
    const { words } = column
    const known = words && typeof filler === 'string' && !words.includes(filler) ? [...words, filler] : words
    const value = typeof filler === 'string' ? known!.indexOf(filler) : filler
    const result = resultOf(column)
    const { values } = result
    if (values !== column.values) values.set(column.values)
    for (let i = 0; i < values.length; i++) if (Number.isNaN(values[i])) values[i] = value
    return [known ? { ...result, words: known } : result]
  },

  lower(x, { onnx, dtype, columns, facts }) {
    const kept = facts.flatMap((filler, at) => (filler === null ? [] : [at]))
    const some = kept.length === facts.length ? x : onnx.node('Gather', [x, onnx.constant(kept, [kept.length], 'int64')], { axis: 1 }, 1)[0]
    const fillers = kept.map((at) => {
      const [filler, words = []] = [facts[at], columns[at].words]
      // A filler that is no word of the column has the number behind them, as in `apply`.
      return typeof filler !== 'string' ? filler! : words.includes(filler) ? words.indexOf(filler) : words.length
    })
    const isMissing = onnx.node('IsNaN', [some], {}, 1)[0]
    return onnx.node('Where', [isMissing, onnx.constant(fillers, [1, fillers.length], dtype), some], {}, 1)[0]
  },
}

/**
 * Puts something in for missing values, column by column, as scikit-learn's of the same name. A column that had no value at all is left out.
 * @example
 * ```ts
 * const filled = new SimpleImputer({ strategy: 'median' }).fitTransform(rows)
 * ```
 */
export class SimpleImputer extends Transformer {
  constructor(options: SimpleImputerOptions = {}) {
    super([{ rule: imputing, options }], { strategy: oneOf('mean', 'median', 'most_frequent', 'constant'), fillValue: filler })
  }

  /** What is put in, by column; null where a column had no value. */
  get statistics_(): readonly Filler[] {
    return this.facts<Filler>()
  }
}

const filler: Kind = { expected: 'a number or a word', fits: (value) => kinds.number.fits(value) || kinds.text.fits(value) }

function constantFor({ name, words }: ColumnInfo, fillValue: SimpleImputerOptions['fillValue']): Filler {
  const value = fillValue ?? (words ? 'missing_value' : 0)
  if ((typeof value === 'string') === (words !== undefined)) return value
  const [expected, got] = words ? ['a word', value] : ['a number', `'${value}'`]
  throw new ConfigError(`SimpleImputer: fillValue does not fit column ${name} — expected ${expected}, got ${got}`, { column: name })
}

/** Of sorted values; of several the first, in the order of the words. */
function mostFrequent(values: Float64Array, words?: readonly string[]): number | string {
  const counts = new Map<number, number>()
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1)
  let most = 0
  for (const count of counts.values()) most = Math.max(most, count)
  const all = [...counts].filter(([, count]) => count === most).map(([value]) => value)
  return words ? all.map((code) => words[code]).sort()[0] : all[0]
}
