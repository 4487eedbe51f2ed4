import { throwIfAborted } from '../../base/abort.ts'
import { type Dataset, isDataset } from '../../data/dataset.ts'
import { datasetOfBaskets, type Item, type ItemLists, numberItems } from '../../data/convert/from-baskets.ts'
import { widthOf } from '../../data/sparse.ts'
import { wholeRows } from '../../data/rows/whole-rows.ts'
import { DataError } from '../../base/errors.ts'
import { levelsFrom } from '../../systems/association/parts/levels.ts'
import { decodeJson, encodeJson } from '../../systems/shared/json-bytes.ts'
import { anySteps } from '../../engine/records/record.ts'
import type { State } from '../../engine/roles/role.ts'
import { upTo } from '../../base/up-to.ts'
import { atMostWorkers } from '../at-most-workers.ts'
import { afterRows, Estimator, type FitOptions, type Plan } from '../estimator.ts'
import { defineForm } from '../form.ts'
import type { Rows, Target } from '../matrix.ts'
import { type AssociationOptions, type AssociationRule, knownRuleOptions, ruleDefaults, rulesOf } from './find-rules.ts'
import { type Itemset, itemsetsOf, limitsOf, type Mined } from './frequent-itemsets.ts'

/** The itemsets, and the state that stores them. Rules are derived on first use. */
interface Model extends Mined {
  readonly state: State
  rules?: readonly AssociationRule[]
}

/** `names` is the list of the items in JSON. */
const itemsets = defineForm<Model>(
  'itemsets',
  ['sizes', 'items', 'counts', 'baskets', 'names'],
  (state) => ({
    state,
    levels: levelsFrom(state),
    items: decodeJson(state['names'].values) as Item[],
    baskets: state['baskets'].values[0],
  }),
  ({ state }) => state,
)

/**
 * Finds frequent itemsets and association rules with several workers. The systems `ar-pfp` (default), `ar-count`, `ar-data` and
 * `ar-candidate` all give the same result.
 * @example
 * ```ts
 * const { rules_ } = await new AssociationRules({ minSupport: 0.5 }).fit([['bread', 'butter'], ['bread', 'butter', 'jam'], ['jam']])
 * ```
 */
export class AssociationRules extends Estimator<AssociationOptions, Model> {
  protected readonly form = itemsets
  protected readonly task = 'nothing'

  constructor(options: AssociationOptions = {}) {
    super(ruleDefaults, options, { known: knownRuleOptions })
  }

  protected plan(): Plan {
    return { system: 'ar-pfp', systemOptions: { ...limitsOf(this.options) }, maxSteps: anySteps }
  }

  /**
   * @param x - Lists of items; or a dataset with one column per item, in which a value above 0 puts the item into the row's basket
   * @throws {ConfigError} if there are more than `maxResults` itemsets
   */
  override fit(x: Rows | ItemLists, how?: FitOptions): Promise<this>
  override fit(x: Rows | ItemLists, y: Target | undefined, how?: FitOptions): Promise<this>
  override async fit(x: Rows | ItemLists, second?: Target | FitOptions, third?: FitOptions): Promise<this> {
    const { how } = afterRows(second, third)
    const { data, items } = isDataset(x) ? withItems(x) : ofLists(x as ItemLists)
    throwIfAborted(how.signal)
    const run = await this.learn(data, this.plan(), atMostWorkers(data.rows, how))
    if (run.summary.status !== 'done') throwIfAborted(how.signal)
    const names = encodeJson(items)
    return this.keep(
      itemsets.from({ ...run.state, names: { shape: [names.length], values: names } }),
      { width: items.length, classes: [] },
      run,
    )
  }

  /** The frequent itemsets, sorted by size. */
  get itemsets_(): readonly Itemset[] {
    return itemsetsOf(this.model)
  }

  /** The rules, sorted by descending confidence. @throws {ConfigError} if there are more than `maxResults` */
  get rules_(): readonly AssociationRule[] {
    this.model.rules ??= rulesOf(this.model, this.options)
    return this.model.rules
  }
}

/** Baskets as rows, and the item of each column. */
interface Named {
  readonly data: Dataset
  readonly items: readonly Item[]
}

function ofLists(lists: ItemLists): Named {
  const numbered = numberItems('AssociationRules', lists)
  return { data: datasetOfBaskets(numbered, 'baskets'), items: numbered.items }
}

function withItems(given: Dataset): Named {
  const data = wholeRows(given)
  const { name, categories, vocabulary, featureNames } = data
  if (vocabulary || categories?.some((column) => column !== null))
    throw new DataError(
      `AssociationRules: ${name} contains texts — expected one numeric column per item (read baskets with data.readBaskets, or use OneHotEncoder)`,
    )
  return { data, items: featureNames ?? upTo(widthOf(data)) }
}
