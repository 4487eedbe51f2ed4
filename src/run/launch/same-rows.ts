import type { Dataset } from '../../data/dataset.ts'
import { fingerprintOf, hasFingerprint } from '../../data/fingerprint.ts'
import { CheckpointError } from '../../base/errors.ts'
import type { RunConfig } from '../../engine/records/record.ts'
import { readConfig } from '../../engine/records/run-folder.ts'
import type { PartitionSpec } from '../../engine/job/job.ts'

/** The fingerprint of training and test rows before preprocessing, for the configuration of a run. */
export function givenHashOf(data: Dataset | undefined): Pick<RunConfig, 'givenHash'> {
  if (data === undefined) return {}
  return { givenHash: data.test ? `${fingerprintOf(data)} ${fingerprintOf(data.test)}` : fingerprintOf(data) }
}

/** Whether the `givenHash` of a record belongs to these rows. */
export function hasGivenHash(data: Dataset, givenHash = ''): boolean {
  if (!data.test) return hasFingerprint(data, givenHash)
  const [ofTraining, ofTest] = givenHash.split(' ')
  return hasFingerprint(data, ofTraining) && hasFingerprint(data.test, ofTest)
}

/**
 * Checks that a resumed run gets the rows of its first part. Otherwise it might be scored on rows that it was trained on.
 * @param dir - Folder of the first part. Older records have no fingerprint, so they are not checked.
 * @throws {CheckpointError} if the rows differ
 */
export function requireSameRows(dir: string, { givenHash, rows, seed }: RunConfig, data: Dataset | undefined): void {
  const first = readConfig(dir)
  // The seed may decide which rows are held out. The workers reject a different seed with a more specific error.
  if (first?.givenHash === undefined || first.givenHash === givenHash || first.seed !== seed) return
  if (data && hasGivenHash(data, first.givenHash)) return
  const [expected, got] = first.rows === rows ? ['the same rows', 'others'] : [`${first.rows} training rows`, rows]
  throw new CheckpointError(
    `resume: the data has changed since ${dir} was written — expected ${expected}, got ${got} (use the same data and options, or start a new run${olderReading(dir)})`,
    { expected: first.givenHash, got: givenHash },
  )
}

/** A command repeats the reading of its first part, but a script reads its rows itself. */
export function olderReading(dir: string): string {
  return resumesOlderRun(dir)
    ? '; to read as the older tutti did, set guessTypes: true for Parquet, Arrow or PostgreSQL, and olderDates: true for dates such as 6/15/45 or Jan-24'
    : ''
}

/** How the first part of a resumed run visited its rows. The second part must do the same to continue an epoch. */
export function rowOrderOf(resume: string | undefined): { readonly inPasses?: boolean; readonly partition?: PartitionSpec } {
  return (resume === undefined ? undefined : readConfig(resume)?.options) ?? {}
}

/** The version of the preprocessing of a run: that of its first part, or else the current one. */
export function preparationVersionOf(resume: string | undefined): number {
  const first = resume === undefined ? undefined : readConfig(resume)
  return first ? (first.preparationVersion ?? 1) : 3
}

/** Whether the run in this folder began with tutti 0.3.0 or earlier, whose automatic preprocessing gave other columns. */
export const resumesLegacyPreparation = (resume: string | undefined): boolean => preparationVersionOf(resume) === 1

/** Whether the run in this folder began with tutti 0.4.0 or earlier. Its checkpoint needs the rows and the model of that version. */
export const resumesOlderRun = (resume: string | undefined): boolean => preparationVersionOf(resume) <= 2
