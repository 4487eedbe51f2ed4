/** The memory of a site: which rows it has used with which members. It has only sketches of the rows, and never leaves. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import * as v from 'valibot'
import { replaceFile } from '../../base/files/replace-file.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { member } from '../link/identity.ts'
import { makePrivateFolder, readChecked } from '../link/private-files.ts'
import type { RowSet, SetName } from './row-sets.ts'

const use = v.object({
  id: v.string(),
  /** The hash of the used rows, with all columns of the file. */
  rowsHash: v.string(),
  rows: v.number(),
  /** Version 0.4.0 kept neither the table nor the members. */
  table: v.optional(v.string()),
  members: v.optional(v.array(member)),
  /** False with differential privacy, and for 0.4.0. */
  hasSets: v.boolean(),
  /** The risks that the owner had to accept. */
  risks: v.array(v.object({ id: v.string(), text: v.string() })),
})
export type Use = v.InferOutput<typeof use>

const pathOf = (dir: string, name = ''): string => join(dir, 'uses', name)
const namesIn = (folder: string): string[] => (existsSync(folder) ? readdirSync(folder) : [])

export function earlierUses(dir: string): Use[] {
  const names = namesIn(pathOf(dir)).filter((name) => /^[\da-f]+\.json$/.test(name))
  return [...releasedUses(dir), ...names.map((name) => readChecked(use, pathOf(dir, name)))]
}

/** Version 0.4.0 wrote four bytes for each row, into a file that is named by their hash. */
function releasedUses(dir: string): Use[] {
  const folder = join(dir, 'rows')
  return namesIn(folder).map((id) => ({ id, rowsHash: id, rows: statSync(join(folder, id)).size / 4, hasSets: false, risks: [] }))
}

/** The file of the sets has one line of JSON with their names and lengths, and then their sketches. */
export function rememberUse(dir: string, used: Use, sets: readonly RowSet[]): void {
  makePrivateFolder(pathOf(dir))
  const index = JSON.stringify(sets.map(({ name, sketches }) => [name, sketches.map(({ length }) => length)]))
  const bytes = Buffer.concat([Buffer.from(`${index}\n`), ...sets.flatMap(({ sketches }) => sketches.map((each) => bytesOf(each)))])
  replaceFile(pathOf(dir, `${used.id}.sets`), gzipSync(bytes, { level: 1 }))
  replaceFile(pathOf(dir, `${used.id}.json`), Buffer.from(JSON.stringify(used)))
}

export function readSets(dir: string, { id }: Use): RowSet[] {
  const bytes = gunzipSync(readFileSync(pathOf(dir, `${id}.sets`)))
  const end = bytes.indexOf('\n')
  const index = JSON.parse(bytes.toString('utf8', 0, end)) as [SetName, number[]][]
  const words = new Int32Array(new Uint8Array(bytes.subarray(end + 1)).buffer)
  let at = 0
  function next(length: number): Int32Array {
    at += length
    return words.subarray(at - length, at)
  }
  return index.map(([name, lengths]) => ({ name, sketches: lengths.map(next) }))
}
