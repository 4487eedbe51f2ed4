import type { Dataset } from '../../data/dataset.ts'
import { fingerprintOf, hasFingerprint } from '../../data/fingerprint.ts'
import { CheckpointError } from '../../base/errors.ts'
import type { RunConfig } from '../../engine/records/record.ts'
import { readConfig } from '../../engine/records/run-folder.ts'
import type { PartitionSpec } from '../../engine/job/job.ts'
import { type RowRules, usualRowRules } from '../../data/row-rules.ts'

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
 * @param dir - Folder of the first part. A record without a fingerprint is not checked.
 * @throws {CheckpointError} if the rows differ
 */
export function requireSameRows(dir: string, { givenHash, rows, seed }: RunConfig, data: Dataset | undefined): void {
  const first = readConfig(dir)
  // The seed may decide which rows are held out. The workers reject a different seed with a more specific error.
  if (first?.givenHash === undefined || first.givenHash === givenHash || first.seed !== seed) return
  if (data && hasGivenHash(data, first.givenHash)) return
  const [expected, got] = first.rows === rows ? ['the same rows', 'others'] : [`${first.rows} training rows`, rows]
  throw new CheckpointError(
    `resume: the data has changed since ${dir} was written — expected ${expected}, got ${got} (use the same data and options, or start a new run${readingAdvice(rowRulesOf(dir))})`,
    { expected: first.givenHash, got: givenHash },
  )
}

/** A command repeats the reading of its first part, but a script reads its rows itself. */
export function readingAdvice({ keepsTypes, dates, isLenient }: RowRules): string {
  const options = Object.entries({ ...(!keepsTypes && { guessTypes: true }), ...dates, ...(isLenient && { lenient: true }) }).map(
    ([name, value]) => `${name}: ${value}`,
  )
  return options.length === 0 ? '' : `; its rows may need the reader options ${options.join(', ')}`
}

/** How the first part of a resumed run visited its rows. The second part must do the same to continue an epoch. */
export function rowOrderOf(resume: string | undefined): { readonly inPasses?: boolean; readonly partition?: PartitionSpec } {
  return (resume === undefined ? undefined : readConfig(resume)?.options) ?? {}
}

/** The rules of a run for its rows: those of its first part, or else the usual ones. */
export function rowRulesOf(resume: string | undefined): RowRules {
  return (resume === undefined ? undefined : readConfig(resume)?.rowRules) ?? usualRowRules
}
