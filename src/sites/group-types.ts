/** The public types of a group. They must not import those of optional packages, which a user's compiler may lack. */
import type { Dataset } from '../data/dataset.ts'
import type { Estimator } from '../estimators/estimator.ts'
import type { Pipeline } from '../estimators/pipeline.ts'
import type { Warning } from '../estimators/trust/warning.ts'
import type { TrainedModel } from '../nn/inference/trained-model.ts'

/** The options of `openGroup`. */
export interface GroupOptions {
  /** The folder of this user's groups (default: `TUTTI_HOME`, or `~/.tutti`). */
  readonly home?: string | undefined
  /** The longest wait for a site that is not connected, in ms (default: 600000). */
  readonly timeoutMs?: number | undefined
  /** Receives a line for each wait, each refused message, each doubt about a column, and rows that are left out (default: a warning). */
  readonly onNote?: ((text: string) => void) | undefined
  /** Ends all waits for the sites. */
  readonly signal?: AbortSignal | undefined
}

/** The training rows of all sites. Pass it to an estimator, a pipeline or `train`. Reading its values throws. */
export interface GroupTable extends Dataset {
  /** The accuracy or R² of a fitted model on the rows that the sites hold out, or on their training rows if they hold out none. */
  score(model: ScoredModel, options?: { readonly signal?: AbortSignal }): Promise<number>
  /**
   * Lets the sites look for leaks and duplicates, and compare their columns. Each site also warns its owner. With `epsilon`, only the owners
   * get the warnings about their rows.
   * @throws {ConfigError} if a site refuses
   */
  check(options?: { readonly signal?: AbortSignal }): Promise<Warning[]>
  /**
   * Gives each owner a copy of a model that was fitted on this table. A site accepts one model for each training.
   * @param name - The name in `tutti site models`
   * @throws {ConfigError} if a site refuses, or if the model is too large
   */
  send(model: ScoredModel, name: string): Promise<void>
}

/** The options of `group.table`. */
export interface TableOptions {
  /** The column to predict (default: none). */
  readonly target?: string | undefined
  /** Whether the target has classes or values (default: classes for text, and for at most 20 different integers). */
  readonly task?: 'classes' | 'values' | undefined
  /** Columns to leave out. The sites do not describe them. */
  readonly ignore?: readonly string[] | undefined
  /** The fraction of its rows that each site holds out for scoring: 0, 0.1, … or 0.9 (default: 0.2, or 0 without a target). */
  readonly test?: number | undefined
  /** Train with differential privacy for each row. Each training spends this much of the budget of every site (default: no noise). */
  readonly epsilon?: number | undefined
}

/** A fitted model whose steps and estimator the sites offer. */
export type ScoredModel = Pipeline | Estimator<object, unknown> | TrainedModel

/** The coordinator of a group. Its broker runs until it is closed. */
export interface Group extends AsyncDisposable {
  /** The names of the sites. All take part in every run. */
  readonly sites: readonly string[]
  /**
   * Agrees with the sites on the columns, categories and classes of a table that they all offer.
   * @throws {ConfigError} if a site refuses; {@link DataError} if their columns differ
   */
  table(name: string, options?: TableOptions): Promise<GroupTable>
  close(): Promise<void>
}
