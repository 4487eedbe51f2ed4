import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { DataError } from '../errors.ts'
import { kinds, requireKind } from '../option-checks.ts'

/** Reads a file from an estimator's `save`, or the model in the run folder of `tutti fit`. @throws {DataError} if it cannot be read */
export function readSaved(from: string): Uint8Array {
  requireKind('load', 'path', kinds.localPath, from)
  const path = statSync(from, { throwIfNoEntry: false })?.isDirectory() ? join(from, 'model.safetensors') : from
  try {
    return readFileSync(path)
  } catch (cause) {
    throw new DataError(`load: cannot read ${path} — expected a file that save has written`, { path }, cause)
  }
}
