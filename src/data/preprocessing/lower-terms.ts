/** Exports the counting and weighting of terms as ONNX nodes. */
import { ConfigError } from '../../base/errors.ts'
import type { OnnxBuilder } from '../../base/files/onnx.ts'
import { sumOf } from '../../base/sums.ts'
import { spelledInCases } from './letter-cases.ts'
import type { Lowered } from './rule.ts'
import { multilingualPattern, stopSet, type Vocabulary, type Weighting, wordPattern } from './terms.ts'

/** Splits texts into `[batch, tokens]`, padded with U+0000. With `mark`, the tokens of a text are between U+0002 and U+0003. */
export function lowerTokens(onnx: OnnxBuilder, x: string, pattern: string, { lowercase = true, mark = 0, mincharnum = 1 }): string {
  const flat = onnx.emit('Reshape', [x, onnx.constant([-1], [1], 'int64')])
  // The locale C lower-cases English letters. It is the only locale that all systems have.
  const text = lowercase ? onnx.emit('StringNormalizer', [flat], { case_change_action: 'LOWER', locale: 'C' }) : flat
  const tokenexp = pattern.replace(/\\u([\da-f]{4})/g, '\\x{$1}')
  return onnx.emit('Tokenizer', [text], { mark, mincharnum, pad_value: '\u0000', tokenexp }, 'com.microsoft')
}

/** All spellings of a word that a graph may encounter. ONNX can neither normalise text nor lower-case non-English letters. */
export function spellingsInGraph(word: string, lowercase: boolean): string[] {
  return [...new Set((lowercase ? spelledInCases(word) : [word]).flatMap((form) => [form, form.normalize('NFD')]))]
}

function formsOf(term: string, lowercase: boolean): string[][] {
  const words = term.split(' ').map((word) => spellingsInGraph(word, lowercase))
  return words.reduce<string[][]>((terms, forms) => terms.flatMap((begun) => forms.map((form) => [...begun, form])), [[]])
}

/** @throws {ConfigError} if stop words are combined with terms of several words, because ONNX cannot remove words between others */
export function lowerTerms(
  who: string,
  x: string,
  { terms, idf }: Vocabulary,
  { onnx, dtype, options }: Lowered<Weighting, Vocabulary>,
): string {
  const { ngramRange: [fewest, most] = [1, 1], binary = false, sublinearTf = false, norm = 'l2', lowercase = true } = options
  if (most > 1 && stopSet(options.stopWords ?? null).size > 0)
    throw new ConfigError(`${who}: stopWords with terms of several words cannot be written as ONNX — expected one or the other`)
  const isMultilingual = options.analyzer === 'multilingual'
  const tokens = lowerTokens(onnx, x, isMultilingual ? multilingualPattern : wordPattern.source, {
    lowercase,
    mincharnum: isMultilingual ? 1 : 2,
  })
  const longest = most === 1 && terms.some((term) => term.includes(' ')) ? 2 : most
  const split = terms.flatMap((term, place) => formsOf(term, lowercase).map((own) => ({ own, place })))
  const pool = Array.from({ length: longest }, (_, i) => split.filter(({ own }) => own.length === i + 1))
  const counts = onnx.emit('TfIdfVectorizer', [tokens], {
    mode: 'TF',
    min_gram_length: fewest,
    max_gram_length: longest,
    max_skip_count: 0,
    ngram_counts: pool.map((_, i) => sumOf(pool.slice(0, i).map(({ length }, shorter) => length * (shorter + 1)))),
    ngram_indexes: pool.flat().map(({ place }) => place),
    pool_strings: pool.flat().flatMap(({ own }) => own),
  })
  const one = (): string => onnx.constant([1], [1], 'float32')
  const capped = binary ? onnx.emit('Min', [counts, one()]) : counts
  const often = sublinearTf
    ? onnx.emit('Add', [onnx.emit('Log', [onnx.emit('Max', [capped, one()])]), onnx.emit('Min', [capped, one()])])
    : capped
  const values = idf ? onnx.emit('Mul', [often, onnx.constant(idf, [1, idf.length], 'float32')]) : often
  const length = norm && onnx.emit(norm === 'l1' ? 'ReduceL1' : 'ReduceL2', [values], { axes: [1], keepdims: 1 })
  const rows = length ? onnx.emit('Div', [values, onnx.emit('Max', [length, onnx.constant([1e-30], [1], 'float32')])]) : values
  return dtype === 'float32' ? rows : onnx.emit('Cast', [rows], { to: 11 })
}
