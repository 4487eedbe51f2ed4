import { ConfigError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { GrowableArray } from '../growable-array.ts'
import type { SparsePiece } from './feature-writer.ts'
import { lowerTerms } from './lower-terms.ts'
import type { Rule } from './rule.ts'
import { lowerKept } from './selection/keep-columns.ts'
import { learnVocabulary, termFinder, textsOf, type Vocabulary, type Weighting } from './terms.ts'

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

    sparse: (column, fact, options) => weighTerms(textsOf(kind, column), column.values, fact, { ...options, ...fixed }),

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
  const [found, columns, values] = [new GrowableArray('int32'), new GrowableArray('int32'), new GrowableArray('float64')]
  for (let row = 0; row < codes.length; row++) {
    const code = codes[row]
    found.truncate(0)
    for (const place of Number.isNaN(code) ? [] : placesIn(texts[code])) if (place >= 0) found.push(place)
    const sorted = found.view().sort()
    let length = 0
    for (let at = 0, next = 0; at < sorted.length; at = next) {
      while (next < sorted.length && sorted[next] === sorted[at]) next++
      const times = binary ? 1 : next - at
      const value = (sublinearTf ? 1 + Math.log(times) : times) * (idf ? idf[sorted[at]] : 1)
      length += norm === 'l1' ? value : value * value
      columns.push(sorted[at])
      values.push(value)
    }
    starts[row + 1] = columns.length
    if (norm === null) continue
    const [all, whole] = [values.view(), norm === 'l1' ? length : Math.sqrt(length)]
    for (let at = starts[row]; at < all.length; at++) all[at] /= whole
  }
  return { width: terms.length, starts, columns: columns.toArray(), values: values.toArray() }
}
