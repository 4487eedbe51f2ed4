import { ConfigError } from '../../base/errors.ts'
import { type Kind, kinds, oneOf } from '../../base/option-checks.ts'
import { learnMean, learnValues } from './passes/learn-column.ts'
import { type Summaries, summaryOf } from './passes/pass.ts'
import { requireNumbers, resultOf, type Rule } from './rule.ts'
import { lowerKept } from './selection/keep-columns.ts'
import type { ColumnInfo } from './table.ts'
import { Transformer } from './transformer.ts'

/** Options of {@link SimpleImputer}. */
export interface SimpleImputerOptions {
  /** The value that replaces missing values. Text columns support only `most_frequent` and `constant` (default: `mean`). */
  readonly strategy?: 'mean' | 'median' | 'most_frequent' | 'mostFrequent' | 'constant'
  /** The replacement for the strategy `constant` (default: 0 for numbers, `missing_value` for text). */
  readonly fillValue?: number | string
}

/** The replacement for a column. It is null if the column had no values, in which case the column is dropped. */
type Filler = number | string | null

const imputing: Rule<SimpleImputerOptions, Filler> = {
  kind: 'SimpleImputer',

  *learn(column, { strategy = 'mean', fillValue }) {
    const mean = yield* learnMean(column)
    if (mean === null) return null
    if (strategy === 'constant') return constantFor(column, fillValue)
    if (strategy === 'most_frequent') return mostFrequent(yield* summaryOf({ kind: 'counts' }), column.words)
    requireNumbers(`SimpleImputer: ${strategy}`, column)
    if (strategy === 'mean') return mean
    const values = (yield* learnValues(column)).sort()
    return (values[(values.length - 1) >> 1] + values[values.length >> 1]) / 2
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
    const some = kept.length === facts.length ? x : lowerKept(onnx, x, kept)
    const fillers = kept.map((at) => {
      const [filler, words = []] = [facts[at], columns[at].words]
      // A replacement that is not a category of the column gets the next free code, as in `apply`.
      return typeof filler !== 'string' ? filler! : words.includes(filler) ? words.indexOf(filler) : words.length
    })
    return onnx.emit('Where', [onnx.emit('IsNaN', [some]), onnx.constant(fillers, [1, fillers.length], dtype), some])
  },
}

/**
 * Fills in missing values column by column, as in scikit-learn. A column without any values in `fit` is dropped.
 * @example
 * ```ts
 * const filled = new SimpleImputer({ strategy: 'median' }).fitTransform(rows)
 * ```
 */
export class SimpleImputer extends Transformer {
  constructor(options: SimpleImputerOptions = {}) {
    super([{ rule: imputing, options }], { strategy: oneOf('mean', 'median', 'most_frequent', 'constant'), fillValue: filler })
  }

  /** The replacement for each column, or null if the column had no values. */
  get statistics_(): readonly Filler[] {
    return this.facts<Filler>()
  }
}

const filler: Kind = { expected: 'a number or a text', fits: (value) => kinds.number.fits(value) || kinds.text.fits(value) }

function constantFor({ name, words }: ColumnInfo, fillValue: SimpleImputerOptions['fillValue']): Filler {
  const value = fillValue ?? (words ? 'missing_value' : 0)
  if ((typeof value === 'string') === (words !== undefined)) return value
  const [expected, got] = words ? ['a text', value] : ['a number', `'${value}'`]
  throw new ConfigError(`SimpleImputer: fillValue has the wrong type for column ${name} — expected ${expected}, got ${got}`, {
    column: name,
  })
}

/** The most frequent value. In a tie, the smallest number or the alphabetically first text wins. */
function mostFrequent({ values, counts }: Summaries['counts'], words?: readonly string[]): number | string {
  const most = counts.reduce((largest, count, at) => (Number.isNaN(values[at]) ? largest : Math.max(largest, count)), 0)
  const all = values.filter((value, at) => counts[at] === most && !Number.isNaN(value))
  return words ? Array.from(all, (code) => words[code]).sort()[0] : all.sort()[0] || 0
}
