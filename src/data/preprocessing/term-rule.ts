import { ConfigError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { GrowableArray } from '../growable-array.ts'
import type { SparsePiece } from './feature-writer.ts'
import { lowerTerms } from './lower-terms.ts'
import type { Rule } from './rule.ts'
import { lowerKept } from './selection/keep-columns.ts'
import { learnVocabulary, termFinder, textsOf, type Vocabulary, type Weighting } from './terms.ts'
import { withTexts } from '../splits/kept-texts.ts'

/** The rule of a vectorizer, which gives each term of a text column its own column. @param fixed - Options that the user cannot set */
export function termRule(kind: string, fixed: Weighting): Rule<Weighting, Vocabulary> {
  return {
    kind,
    takesTexts: true,

    learn: (column, options) => learnVocabulary(kind, column, { ...options, ...fixed }),

    apply(column, fact, options) {
      const rows = column.values.length
      const { starts, columns, values } = this.sparse!(column, fact, options)
      const dense = fact.terms.map((term) => ({
        name: `${column.name}_${term}`,
        values: rows > 0 ? new Float64Array(rows) : column.values,
      }))
      for (let row = 0; row < rows; row++)
        for (let at = starts[row]; at < starts[row + 1]; at++) dense[columns[at]].values[row] = values[at]
      return dense
    },

    sparse(given, fact, options) {
      const column = withTexts(given)
      return weighTerms(textsOf(kind, column), column.values, fact, { ...options, ...fixed })
    },

    lower(x, step) {
      const { onnx, facts, options } = step
      if (options.analyzer?.startsWith('char')) {
        const what = `${kind}: column ${step.columns[0].name} cannot be written as ONNX, which cannot merge or add spaces`
        throw new ConfigError(
          faultText(what, 'an analyzer of words', `'${options.analyzer}'`, 'use StringEncoder, or save as .safetensors'),
        )
      }
      const each = facts.map((fact, at) => lowerTerms(kind, lowerKept(onnx, x, [at]), fact, { ...step, options: { ...options, ...fixed } }))
      return each.length === 1 ? each[0] : onnx.emit('Concat', each, { axis: 1 })
    },
  }
}

/** The value of each term in each row. @param codes - The text of each row, as its index in `texts` */
function weighTerms(texts: readonly string[], codes: Float64Array, { terms, idf }: Vocabulary, options: Weighting): SparsePiece {
  const { binary = false, sublinearTf = false, norm = 'l2' } = options
  const placesIn = termFinder(terms, options)
  const starts = new Int32Array(codes.length + 1)
  const [columns, values] = [new GrowableArray('int32'), new GrowableArray('float64')]
  const lengths = new Float64Array(codes.length)
  for (let row = 0; row < codes.length; row++) {
    const code = codes[row]
    const sorted = ascending(Number.isNaN(code) ? [] : placesIn(texts[code]))
    let length = 0
    for (let at = 0, next = 0; at < sorted.length; at = next) {
      while (next < sorted.length && sorted[next] === sorted[at]) next++
      if (sorted[at] < 0) continue
      const times = binary ? 1 : next - at
      const value = (sublinearTf && times > 1 ? 1 + Math.log(times) : times) * (idf ? idf[sorted[at]] : 1)
      length += norm === 'l1' ? value : value * value
      columns.push(sorted[at])
      values.push(value)
    }
    starts[row + 1] = columns.length
    lengths[row] = norm === 'l1' ? length : Math.sqrt(length)
  }
  const all = values.toArray()
  if (norm !== null)
    for (let row = 0; row < codes.length; row++) for (let at = starts[row]; at < starts[row + 1]; at++) all[at] /= lengths[row]
  return { width: terms.length, starts, columns: columns.toArray(), values: all }
}

/** Sorts a list, and may change it. For a few numbers, insertion is faster than the built-in sort. */
function ascending(numbers: number[]): ArrayLike<number> {
  if (numbers.length > 40) return new Int32Array(numbers).sort()
  for (let next = 1; next < numbers.length; next++) {
    const number = numbers[next]
    let at = next
    for (; at > 0 && numbers[at - 1] > number; at--) numbers[at] = numbers[at - 1]
    numbers[at] = number
  }
  return numbers
}
