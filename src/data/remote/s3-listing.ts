/** Finds the objects that a reader may look at for an `s3://` address. */
import { DataError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { warn } from '../../base/warn.ts'
import { isParquet, lakeFormats } from '../files/lake-tables.ts'
import { alternatives, keyTest, wildcard } from '../files/path-pattern.ts'
import { labelsBeside } from '../readers/idx.ts'
import { hasStatus, prefixesAbove, prefixOf, type S3Place, type StoredObject } from './s3.ts'

interface Found {
  readonly objects: readonly StoredObject[]
  /** Whether the search has shown that there is no folder with this prefix. */
  readonly lacks: (folder: string) => boolean
}

export interface Listing {
  readonly objects: readonly StoredObject[]
  /** The prefixes of the Delta, Hudi and Iceberg tables to which some of them belong. */
  readonly lakes: readonly string[]
}

/** The object of the key, or else those in its folder, or else those that fit it as a pattern. @throws {DataError} if there are none */
export async function findObjects(place: S3Place): Promise<Found> {
  const { key, address } = place
  let refusal: Error | undefined
  const unlessRefused = (error: Error): undefined => {
    if (!hasStatus(error, 400, 401, 403, 404)) throw error
    if (!hasStatus(error, 404)) refusal = error
  }
  // The rights may cover only the folder of this name. Besides, a listing gives the reason for a failure, which the answer to HEAD lacks.
  const file = key === '' || address.endsWith('/') ? undefined : await place.head(key).catch(unlessRefused)
  if (file?.sizeBytes) {
    const labels = /idx|ubyte/.test(key) ? labelsBeside(key) : undefined
    const beside = labels === undefined ? undefined : await place.head(labels).catch(unlessRefused)
    return { objects: beside ? [file, beside] : [file], lacks: () => false }
  }
  const found = await fitting(place)
  if (found.objects.length > 0) return found
  if (file) throw new DataError(faultText(`s3: ${address} has nothing to read`, 'a data file', 'an empty file', 'upload it again'))
  if (refusal && !wildcard.test(key)) throw refusal
  const got = wildcard.test(key) ? 'no file that matches' : 'an empty listing'
  throw new DataError(faultText(`s3: ${address} has no files`, 'a file, or a folder with files', got, 'check the name'))
}

async function fitting(place: S3Place): Promise<Found> {
  const [prefix, hasWildcards] = [prefixOf(place.key), wildcard.test(place.key)]
  const named = (await (hasWildcards ? place.list(prefix).catch(unlessDenied) : place.list(prefix))) ?? []
  if (named.length > 0 || !hasWildcards) return { objects: named, lacks: lackedBy(named, [prefix]) }
  const patterns = alternatives(place.key).map((pattern) => pattern.replace(/\/+$/, ''))
  const starts = [...new Set(patterns.map((pattern) => pattern.split(wildcard)[0]))]
  const all = distinct((await Promise.all(starts.map((start) => place.list(start)))).flat())
  const tests = patterns.map(keyTest)
  return { objects: all.filter(({ key }) => tests.some((fits) => fits(key))), lacks: lackedBy(all, starts) }
}

function lackedBy(listed: readonly StoredObject[], starts: readonly string[]): Found['lacks'] {
  const folders = new Set(listed.flatMap(({ key }) => prefixesAbove(key)))
  return (folder) => !folders.has(folder) && starts.some((start) => folder.startsWith(start))
}

const distinct = (objects: readonly StoredObject[]): StoredObject[] => [...new Map(objects.map((object) => [object.key, object])).values()]

function unlessDenied(error: unknown): undefined {
  if (!hasStatus(error, 401, 403)) throw error
}

/** Adds the objects that say which Parquet files are current. They may be in any folder above those files. */
export async function withLakes(place: S3Place, { objects: found, lacks }: Found): Promise<Listing> {
  const lakes: string[] = []
  const logs = new Map<string, readonly StoredObject[]>()
  for (const prefix of new Set(found.filter(({ key }) => isParquet(key)).flatMap(({ key }) => prefixesAbove(key))))
    for (const { logFolder, logName, needsAllNames } of lakeFormats) {
      const folder = `${prefix}${logFolder}/`
      const log = lacks(folder) ? [] : await place.list(folder, { hasSubfolders: false }).catch(unlessDenied)
      if (!log) {
        warnOfDenied(place, prefix)
        break
      }
      if (!log.some(({ key }) => logName.test(key.slice(folder.length)))) continue
      lakes.push(prefix)
      if (needsAllNames) logs.set(prefix, await place.list(prefix))
      else logs.set(folder, log)
    }
  if (lakes.length === 0) return { objects: found, lakes }
  // A writer adds files before it commits them. So only a listing after that of the log surely has all current files.
  const listed = [...logs.keys()]
  const files = (await fitting(place)).objects.filter(({ key }) => !listed.some((prefix) => key.startsWith(prefix)))
  return { objects: distinct([files, ...logs.values()].flat()), lakes }
}

/** Rights are often limited to one folder, so only the folder above a partition is a reason to warn. */
function warnOfDenied({ bucket, key }: S3Place, prefix: string): void {
  if (!/^[^/]+=/.test(key.slice(prefix.length)) || prefix.includes('=')) return
  const what = `s3://${bucket}/${prefix} cannot be listed, so deleted rows are read if it is a Delta, Hudi or Iceberg table`
  warn(`s3: ${what} (add the right s3:ListBucket)`)
}
