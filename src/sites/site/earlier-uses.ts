/** The memory of a site: which rows it has used with which members. It has only sketches of the rows, and never leaves. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import * as v from 'valibot'
import { replaceFile } from '../../base/files/replace-file.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { headOf } from '../../stored/format.ts'
import { otherUses, useFormat } from '../../stored/site.ts'
import { member } from '../link/identity.ts'
import { makePrivateFolder, readChecked } from '../link/private-files.ts'
import type { RowSet, SetName } from './row-sets.ts'

const use = v.object({
  id: v.string(),
  /** The hash of the used rows, with all columns of the file. */
  rowsHash: v.string(),
  rows: v.number(),
  /** The table and the members are absent if they are unknown. */
  table: v.optional(v.string()),
  members: v.optional(v.array(member)),
  /** Whether there are sketches of the rows. A private job has none. */
  hasSets: v.boolean(),
  /** The risks that the owner had to accept. */
  risks: v.array(v.object({ id: v.string(), text: v.string() })),
})
export type Use = v.InferOutput<typeof use>

const pathOf = (dir: string, name = ''): string => join(dir, 'uses', name)

export function earlierUses(dir: string): Use[] {
  const names = (existsSync(pathOf(dir)) ? readdirSync(pathOf(dir)) : []).filter((name) => /^[\da-f]+\.json$/.test(name))
  return [...otherUses(dir), ...names.map((name) => readChecked(useFormat, use, pathOf(dir, name)))]
}

/** The file of the sets has one line of JSON with their names and lengths, and then their sketches. */
export function rememberUse(dir: string, used: Use, sets: readonly RowSet[]): void {
  makePrivateFolder(pathOf(dir))
  const index = JSON.stringify(sets.map(({ name, sketches }) => [name, sketches.map(({ length }) => length)]))
  const bytes = Buffer.concat([Buffer.from(`${index}\n`), ...sets.flatMap(({ sketches }) => sketches.map((each) => bytesOf(each)))])
  replaceFile(pathOf(dir, `${used.id}.sets`), gzipSync(bytes, { level: 1 }))
  replaceFile(pathOf(dir, `${used.id}.json`), Buffer.from(JSON.stringify({ ...headOf(useFormat), ...used })))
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
