import { readFileSync } from 'node:fs'
import { parseJson } from '../../base/files/parse-json.ts'
import { DataError } from '../../base/errors.ts'
import { kinds, requireKind } from '../../base/option-checks.ts'

/** @throws {DataError} if the file cannot be read, or is not JSON */
export function readSavedJson(path: string): unknown {
  requireKind('load', 'path', kinds.text, path)
  try {
    return parseJson(readFileSync(path, 'utf8'))
  } catch (cause) {
    throw new DataError(`load: cannot read ${path} — expected a file that save has written`, { path }, cause)
  }
}
