import type { GroupedFitOptions } from '../groups.ts'
import type { Labelled } from '../../matrix.ts'
import type { RawRows } from '../../pipeline.ts'
import type { Space } from '../../../systems/search/parts/space.ts'
import type { FitRun } from '../../../run/fit.ts'
import type { SearchSystem } from '../../../systems/search/parts/define-search.ts'
import type { Evaluation } from '../../../systems/search/parts/search.ts'
import type { FoldRun } from '../score-folds.ts'
import type { AnyModel, Scorer } from '../scoring.ts'

/** A search with checked options. It runs on workers if it can be written as data, and otherwise in this thread. */
export interface SearchJob extends Labelled, Pick<FoldRun, 'y' | 'folds' | 'returnTrainScore'> {
  readonly system: SearchSystem
  readonly systemOptions: Readonly<Record<string, unknown>>
  readonly model: AnyModel
  readonly spaces: readonly Space[]
  readonly resource: string | undefined
  readonly seed: number
  /** The rows as the caller gave them. `data` has the same rows with their target. */
  readonly x: RawRows
  /** The first one guides the search. */
  readonly scorers: ReadonlyMap<string, Scorer>
  readonly errorScore: number | 'raise'
  readonly how: Omit<GroupedFitOptions, 'system' | 'systemOptions' | 'seed'>
}

/** The result of a {@link SearchJob}. */
export interface Searched {
  readonly history: readonly Evaluation[]
  /** The record, if the search ran on workers. */
  readonly run?: FitRun
}
