import { existsSync, realpathSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { ConfigError, DataError } from '../../errors.ts'
import { readSummary } from '../../records/run-folder.ts'
import { settingsFile } from './record-folder.ts'

/**
 * The model file that an argument names: an .onnx file, or the one in the folder of a finished run.
 * @param command - Named in errors
 * @param names - What a folder is looked through for, in this order
 * @throws {ConfigError} when there is nothing; {@link DataError} when the folder holds no model.
 */
export async function findModelFile(command: string, from: string, names: readonly string[] = ['model.onnx']): Promise<string> {
  const found = await stat(from).catch(() => undefined)
  if (found === undefined) throw new ConfigError(`${command}: there is no ${from} — expected the folder of a run or an .onnx file`)
  if (found.isFile()) return resolve(from)
  for (const name of names) {
    const model = join(resolve(from), name)
    if ((await stat(model).catch(() => undefined)) !== undefined) return model
  }
  const isEstimator = (await stat(join(resolve(from), 'model.safetensors')).catch(() => undefined)) !== undefined
  const best = join(from, 'best.onnx')
  const mend = isEstimator
    ? 'it holds an estimator: tutti fit --save model.onnx writes one as ONNX'
    : existsSync(best)
      ? `the run has failed, but its best model is there: use ${best}`
      : readSummary(from)?.status === 'done'
        ? 'this run kept none: tutti fit keeps what estimators learn'
        : existsSync(join(from, settingsFile))
          ? `resume an unfinished run with tutti run --resume ${from}`
          : 'this one was not finished: learn it once more'
  throw new DataError(
    `${command}: ${from} holds no ${names.join(' or ')} — expected the folder of a run that has learned a model (${mend})`,
  )
}

/** @throws {ConfigError} when the file that a command would write is the one that it reads */
export function requireOtherFile(command: string, source: string, target: string): void {
  let written = resolve(target)
  try {
    written = realpathSync(written)
  } catch {
    // It is not there yet.
  }
  if (written === realpathSync(source))
    throw new ConfigError(`${command}: ${target} is the file that is read — expected another one for --output, got the same`)
}
