/**
 * Copies the files at an `s3://` address. The copy has the folders of the bucket, and begins with a stand-in for each object. So the rules
 * for a disk choose the parts, and only those are downloaded. The other files stay empty, because Hudi and Iceberg need their names.
 */
import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { DataError } from '../../base/errors.ts'
import { unwritable } from '../files/download.ts'
import { lakeLogs } from '../files/lake-tables.ts'
import { currentParts, imageFile } from '../files/part-files.ts'
import { wildcard } from '../files/path-pattern.ts'
import { isDiskError } from '../files/receive-file.ts'
import {
  type CopyOptions,
  cacheVariable,
  inNewFolder,
  type LocalCopy,
  listVersions,
  shortHash,
  versionFolder,
  versionsOf,
  withEnding,
} from './copy-folder.ts'
import { prefixesAbove, prefixOf, S3Place, type StoredObject } from './s3.ts'
import { findObjects, type Listing, withLakes } from './s3-listing.ts'

export async function s3Copy(address: string, options: CopyOptions): Promise<LocalCopy> {
  using place = await S3Place.open(address, options.signal)
  const found = await findObjects(place)
  const { objects } = found
  if (objects[0].key === place.key) return await copyFile(place, objects, options)
  // Models, records and images are read as folders, even if a pattern selects their files.
  if (options.only || objects.every(({ key }) => imageFile.test(key))) return await copyFolder(place, objects, options)
  const listing = await withLakes(place, found)
  const bucket = await cachedBucket(place, listing.objects, options, (dir) => fetchParts(place, listing, dir, options))
  return copyAt(bucket, place.pathIn(bucket, place.key))
}

const copyAt = (bucket: string, path: string): LocalCopy => ({ bucket, path, [Symbol.dispose]() {} })

const fetchInto = (dir: string, place: S3Place, objects: readonly StoredObject[], { onProgress }: CopyOptions): Promise<void> =>
  place.download(objects, (key) => place.pathIn(dir, key), onProgress)

async function copyFile(place: S3Place, objects: readonly StoredObject[], options: CopyOptions): Promise<LocalCopy> {
  const bucket = await cachedBucket(place, objects, options, async (dir) => {
    await fetchInto(dir, place, objects, options)
    // The labels of images are found by their name, so it must not change.
    if (objects.length === 1) await withEnding(join(dir, place.key))
  })
  const path = join(bucket, place.key)
  return copyAt(bucket, existsSync(path) ? path : join(dirname(path), readdirSync(dirname(path))[0]))
}

async function copyFolder(place: S3Place, objects: readonly StoredObject[], options: CopyOptions): Promise<LocalCopy> {
  const isPattern = !objects[0].key.startsWith(prefixOf(place.key))
  const prefix = isPattern ? prefixesAbove(place.key.split(wildcard)[0]).at(-1)! : prefixOf(place.key)
  const needed = objects.filter(({ key }) => options.only?.test(key.slice(prefix.length)) !== false)
  const bucket = await cachedBucket(place, needed, options, async (dir) => {
    mkdirSync(place.pathIn(dir, prefix), { recursive: true })
    await fetchInto(dir, place, needed, options)
  })
  return copyAt(bucket, join(bucket, prefix.slice(0, -1)))
}

/** Returns the local folder that stands for the bucket. It is filled again only if the objects have changed. */
async function cachedBucket(
  place: S3Place,
  objects: readonly StoredObject[],
  { only }: CopyOptions,
  fill: (dir: string) => Promise<void>,
): Promise<string> {
  const [versions, version] = [versionsOf(`${place.address} ${only ?? ''}`), shortHash(JSON.stringify(objects))]
  if (listVersions(versions).includes(version)) return join(versionFolder(versions, version), place.bucket)
  using copy = await inNewFolder(versions, cacheVariable, async (folder) => {
    const path = join(folder.path, place.bucket)
    await fill(path).catch((error: unknown) => {
      if (isDiskError(error)) throw unwritable(versions, 'written', error, cacheVariable)
      throw error instanceof DataError ? new DataError(error.message.replaceAll(path, `s3://${place.bucket}`), error.details) : error
    })
    return { path, version }
  })
  return copy.path
}

async function fetchParts(place: S3Place, { objects, lakes }: Listing, dir: string, options: CopyOptions): Promise<void> {
  const standIns = new Map(objects.map((object) => [place.pathIn(dir, object.key), object]))
  for (const [path, { sizeBytes }] of standIns) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, sizeBytes > 0 ? '?' : '')
  }
  async function replace(paths: readonly string[]): Promise<void> {
    const chosen = paths.flatMap((path) => standIns.get(join(path)) ?? [])
    await fetchInto(dir, place, chosen, options)
    for (const path of paths) standIns.delete(join(path))
  }
  for (const lake of lakes) await replace(await lakeLogs(join(dir, lake)))
  await replace((await currentParts(place.pathIn(dir, place.key))) ?? [...standIns.keys()])
  for (const path of standIns.keys()) writeFileSync(path, '')
}
