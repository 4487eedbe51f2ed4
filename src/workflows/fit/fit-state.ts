import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { objectIn } from '../../base/files/object-in.ts'
import type { SearchPlan } from '../../estimators/automl/search-models.ts'
import { type RowRules, usualRowRules } from '../../data/row-rules.ts'
import { rowRulesOf } from '../../run/launch/same-rows.ts'
import { fitFormat } from '../../stored/fit.ts'
import { upgraded } from '../../stored/format.ts'

/** The file in a run folder that lets a workflow resume. It is removed when the workflow has finished. */
export const fitStateFile = 'fit.json'

/** The progress of an unfinished workflow. */
export interface FitState {
  readonly rowRules: RowRules
  /** The flags, if `tutti fit` started it. */
  readonly flags?: object
  /** The options as JSON, if `autofit` started it. */
  readonly script?: string
  readonly plan?: SearchPlan | undefined
  /** Present once the model of one estimator is saved: the seconds that it took, and the fingerprint of its rows. */
  readonly fitted?: { readonly seconds: number; readonly rows: string } | undefined
}

/** Undefined if the file is missing or damaged. */
export function readFitState(dir: string): FitState | undefined {
  const path = join(dir, fitStateFile)
  const state = existsSync(path) ? objectIn(readFileSync(path, 'utf8')) : undefined
  return state && upgraded(fitFormat, state, path)
}

/** The rules for the rows of a fit that resumes this folder. Some estimators write no record, so the state has them too. */
export function rulesOfFit(dir: string | undefined): RowRules {
  if (dir === undefined) return usualRowRules
  return readFitState(dir)?.rowRules ?? (hasCheckpoint(dir) ? rowRulesOf(dir) : usualRowRules)
}

/** Whether a run can resume from this folder. */
export function hasCheckpoint(dir: string): boolean {
  return existsSync(join(dir, 'checkpoint', 'latest.json'))
}
