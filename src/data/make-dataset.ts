import { present } from '../base/present.ts'
import type { Dataset, DatasetParts } from './dataset.ts'
import { hashDataset } from './hash.ts'
import { foldRuleOf, setFoldRule } from './rows/fold-rule.ts'
import { withListedTexts } from './splits/kept-texts.ts'

/** Without `normalize`, a model gets the stored values unchanged. */
type GivenParts = Omit<DatasetParts, 'normalize'> & { readonly normalize?: Dataset['normalize'] | undefined }

/**
 * Makes a dataset that uses the given arrays. The hash is computed on first use, because it requires a pass over all bytes.
 * @param knownHash - The hash, if another thread sent it with the arrays, or a function that computes it.
 */
export function makeDataset(given: GivenParts, knownHash?: string | (() => string)): Dataset {
  const parts = present({ ...given, normalize: given.normalize ?? { scale: 1, shift: 0 } }) as Omit<Dataset, 'rows' | 'hash'>
  let hash = knownHash ?? (() => hashDataset(parts))
  return {
    ...parts,
    rows: parts.features.shape[0],
    get hash(): string {
      if (typeof hash !== 'string') hash = hash()
      return hash
    },
  }
}

/** Copies a dataset with some fields replaced; `undefined` removes a field. Unlike a spread, this does not compute the old hash. */
export function changeDataset(dataset: Dataset, changes: Partial<DatasetParts>, knownHash?: string): Dataset {
  const { name, features, target, classes, featureNames, vocabulary, table, edges, order, categories, missingValues, normalize } = dataset
  const { source, test, assumed, scaled, targetName, dates, amounts, missingTexts, decimal, columnNumbers, ignoresCase } = dataset
  const names = { name, targetName, classes, featureNames, columnNumbers, vocabulary, categories, dates, amounts, missingTexts, assumed }
  const own = { ...names, decimal, ignoresCase, features, target, table, edges, order, missingValues, normalize, scaled, source, test }
  // The declared types do not apply to new columns.
  const declared = 'featureNames' in changes && 'features' in changes ? undefined : dataset.declared
  const changed = makeDataset(withListedTexts({ ...own, declared, targetNames: dataset.targetNames, ...changes }), knownHash)
  return changed.rows === dataset.rows ? setFoldRule(changed, foldRuleOf(dataset)) : changed
}

/** A list with one fact for each column, such as `categories`. Undefined if no column has that fact. */
export const ifAny = <T>(list: T[] | undefined): T[] | undefined => (list?.some(Boolean) ? list : undefined)
