/** The rule `split` of a table. The coordinator must not influence which rows are held out, so no request decides it. */
import { shownText } from '../../base/text/fault-text.ts'
import { ifAny, makeDataset } from '../../data/make-dataset.ts'
import type { Column, Table } from '../../data/preprocessing/table.ts'
import { periodOf } from '../../estimators/model-selection/split-keys.ts'
import { splitText } from '../../estimators/model-selection/split-rule.ts'
import { chooseSplit } from '../../estimators/trust/choose-split.ts'
import { type Dictionary, ruleError } from './dictionary.ts'
import { equalRowHashes } from './row-hashes.ts'
import type { TableRules } from './rules.ts'

/** What the rule needs to know of each row. */
export interface SiteSplit {
  /** The first row that equals it. */
  readonly firsts?: Int32Array
  readonly times?: Float64Array
}

/** @throws {ConfigError} if the rule names no column of times */
export function splitOf({ split = 'random' }: TableRules, file: Table, dictionary: Dictionary): SiteSplit {
  if (split === 'random') return {}
  if (split === 'distinct') {
    const firsts = new Map<number, number>()
    return { firsts: Int32Array.from(equalRowHashes(file), (hash, row) => firsts.getOrInsert(hash, row)) }
  }
  const name = split.slice('last:'.length)
  const at = dictionary.placeOf(name)
  if (at < 0) throw ruleError(dictionary.unknownText('split', name))
  const { words, values } = dictionary.column(at)
  if (words?.some((word) => Number.isNaN(periodOf(word)))) throw ruleError(`split needs dates or numbers, but the column ${name} has text`)
  return { times: words ? values.map((code) => periodOf(words[code] ?? '')) : values }
}

/** Chooses the rule for a new table. The last column stands for the target, which is not yet known. Groups are left to the rule `person`. */
export function usualSplit(columns: readonly Column[], note: (text: string) => void): { split?: string } {
  if (columns.length < 2) return {}
  const [features, last] = [columns.slice(0, -1), columns.at(-1)!]
  const rows = last.values.length
  const values = new Float64Array(rows * features.length).map(
    (_, at) => features[at % features.length]!.values[Math.floor(at / features.length)]!,
  )
  const data = makeDataset({
    name: 'table',
    features: { dtype: 'float64', shape: [rows, features.length], values },
    featureNames: features.map(({ name }) => name),
    categories: ifAny(features.map(({ words }) => words ?? null)),
    dates: ifAny(features.map(({ date }) => date ?? null)),
    // No column is taken for groups if all are declared.
    declared: features.map(() => 'categorical'),
    target: { dtype: 'float64', shape: [rows], values: last.values.map((value) => value || 0) },
  })
  const chosen = chooseSplit(data, 0.2)
  // A site has one rule, and the time keeps exact copies together.
  const rule = chosen.kind === 'last' ? { kind: chosen.kind, time: chosen.time, share: chosen.share, reason: chosen.reason! } : chosen
  if (rule.reason === undefined) return {}
  note(shownText(`the rule split is ${splitText(rule)}, because ${rule.reason}`))
  return { split: splitText(rule) }
}
