import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { objectIn } from '../../base/files/object-in.ts'
import type { SearchPlan } from '../automl/search-models.ts'

/** The file in a run folder that lets a workflow resume. It is removed when the workflow has finished. */
export const fitStateFile = 'fit.json'

/** The progress of an unfinished workflow. */
export interface FitState {
  /** See {@link isLegacyFit}. The files of tutti 0.3.0 lack this field. */
  readonly isLegacy?: boolean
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
  return existsSync(path) ? objectIn(readFileSync(path, 'utf8')) : undefined
}

/** Whether tutti 0.3.0 started the unfinished fit in a folder. The rest of that fit needs the embeddings of that version. */
export function isLegacyFit(dir: string | undefined): boolean {
  if (dir === undefined) return false
  const state = readFitState(dir)
  return state?.isLegacy ?? (state !== undefined || hasCheckpoint(dir))
}

/** Whether a run can resume from this folder. */
export function hasCheckpoint(dir: string): boolean {
  return existsSync(join(dir, 'checkpoint', 'latest.json'))
}
