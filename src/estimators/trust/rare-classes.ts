import type { Search } from '../charts/leaderboard.ts'
import type { Dataset } from '../../data/dataset.ts'
import { estimators } from '../table.ts'
import type { ClassScores } from './held-out-scores.ts'
import type { Warning } from './warning.ts'
import { counted, formatShare } from '../../base/text/format.ts'
import { classCounts } from '../classifier.ts'

/** A class is rare if it has less than this fraction of the mean size of a class. */
const rareShare = 0.25
/** Class weights would help little if the model already finds this fraction of a class. */
const goodRecall = 0.8
const namedClasses = 3

/**
 * Warns about classes that the training rows lack, and about rare classes that the model often misses or that were not scored.
 * @param search - The leaderboard, if a search chose the estimator
 */
export function rareClassWarnings(
  train: Dataset,
  { support, hits }: ClassScores,
  estimator: { readonly options: object },
  search?: Search,
): Warning[] {
  const counts = classCounts(train)
  const classes = train.classes!.map((name, at) => ({ name: `'${name}'`, rows: counts[at], tested: support[at], found: hits[at] }))
  const listed = (texts: readonly string[]): string =>
    texts.slice(0, namedClasses).join(', ') + (texts.length > namedClasses ? ` and ${texts.length - namedClasses} more` : '')
  const messages: string[] = []
  const absent = classes.filter(({ rows, tested }) => rows === 0 && tested > 0).map(({ name }) => name)
  if (absent.length > 0)
    messages.push(
      `The training rows lack the ${absent.length > 1 ? 'classes' : 'class'} ${listed(absent)}, so the scored model cannot predict ${absent.length > 1 ? 'them' : 'it'}. Add such rows, or choose another --split.`,
    )
  const labelled = counts.reduce((sum, count) => sum + count, 0)
  const limit = (rareShare * labelled) / counts.filter(Boolean).length
  const rare = classes.filter(({ rows, tested, found }) => rows > 0 && rows < limit && found < goodRecall * tested)
  const options = search?.leaderboard.map((row) => row.options) ?? [estimator.options]
  const weights = options.flatMap((each) => (each as { readonly classWeight?: unknown }).classWeight ?? [])
  if (rare.length > 0 && !('decision_' in estimator) && weights.every((weight) => weight === 'none')) {
    const names = listed(rare.sort((a, b) => a.rows - b.rows).map(({ name }) => name))
    const total = (key: 'rows' | 'tested' | 'found'): number => rare.reduce((sum, each) => sum + each[key], 0)
    const subject = rare.length > 1 ? `The classes ${names} are` : `The class ${names} is`
    const size = `${counted(total('rows'), 'row')}, ${formatShare(total('rows') / labelled)} of the training rows`
    const own = Object.keys(estimators).find((id) => 'classWeight' in estimator.options && estimators[id].classes === estimator.constructor)
    const byWeights = `${search ? '' : `--estimator ${own ?? 'hist-gradient-boosting'} `}--set class-weight=balanced`
    const fix = classes.length === 2 ? `--threshold f1, --threshold cost:1,20 or ${byWeights}` : byWeights
    const found = total('found') === 0 ? 'none' : `only ${formatShare(total('found') / total('tested'))}`
    messages.push(
      `${subject} rare (${size}), and the model finds ${found} of these rows. To find more of them, at the cost of more false alarms, use ${fix}.`,
    )
  }
  const unscored = classes.filter(({ rows, tested }) => rows > 0 && rows < limit && tested === 0).map(({ name }) => name)
  if (unscored.length > 0)
    messages.push(
      `The held-out rows lack the rare ${unscored.length > 1 ? 'classes' : 'class'} ${listed(unscored)}, so the score says nothing about ${unscored.length > 1 ? 'them' : 'it'}. Add such rows, or merge rare classes.`,
    )
  return messages.map((message) => ({ code: 'rare-class', message }))
}
