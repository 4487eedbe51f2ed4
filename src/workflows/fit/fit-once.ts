import { join } from 'node:path'
import { CheckpointError } from '../../base/errors.ts'
import { objectIn } from '../../base/files/object-in.ts'
import { replaceFile, writeFailure } from '../../base/files/replace-file.ts'
import { readText } from '../../base/memory/machine.ts'
import type { Dataset } from '../../data/dataset.ts'
import { fingerprintOf, hasFingerprint } from '../../data/fingerprint.ts'
import { autofitFile, readRun } from '../../engine/records/run-folder.ts'
import { spreadOptions } from '../../run/options/known-options.ts'
import { autofitFormat } from '../../stored/fit-results.ts'
import { headOf, upgradedIfOwn } from '../../stored/format.ts'
import { type ExplainOptions, explain } from '../../estimators/explain/explain.ts'
import { load } from '../../estimators/load.ts'
import { Pipeline, type RawRows } from '../../estimators/pipeline.ts'

/**
 * Saves the result of `autofit` in its folder, and returns it from there when the same call is repeated.
 * @throws {CheckpointError} if the folder has the result of other rows or options, or of a newer tutti
 */
export async function fitOnce<Result extends object>(
  dir: string,
  table: Dataset,
  options: object,
  fit: () => Promise<Result>,
): Promise<Result> {
  const deciding = Object.entries(options).filter(([name]) => name === 'seed' || !(name in spreadOptions || name === 'signal'))
  const callWith = (rows: string | undefined) => JSON.stringify([rows, Object.fromEntries(deciding.sort(([a], [b]) => (a < b ? -1 : 1)))])
  const path = join(dir, autofitFile)
  const saved = upgradedIfOwn(autofitFormat, objectIn(readText(path) ?? ''), path)
  if (saved === undefined) {
    const result = await fit()
    const text = JSON.stringify({
      ...headOf(autofitFormat),
      call: callWith(fingerprintOf(table)),
      hasRun: 'run' in result,
      facts: { ...result, model: undefined, run: undefined },
    })
    writeFailure(() => replaceFile(path, new TextEncoder().encode(text)))
    return result
  }
  const [, rows] = String(saved['call']).split('"')
  if (saved['call'] !== callWith(rows) || !hasFingerprint(table, rows))
    throw new CheckpointError(`resume: ${dir} has a finished fit — expected the same rows and options, got others (choose another out)`)
  const model = await load(join(dir, 'model.safetensors'))
  return {
    ...(saved['facts'] as Result),
    model,
    ...(saved['hasRun'] === true && { run: { ...readRun(dir), state: {}, ofRows: {}, dir } }),
    ...(model instanceof Pipeline && {
      explain: (rows: RawRows, more?: Partial<ExplainOptions>) => explain(model, rows, { background: table, ...more }),
    }),
  }
}
