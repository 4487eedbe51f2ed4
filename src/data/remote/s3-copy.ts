/**
 * Copies the files at an `s3://` address. The copy has the folders of the bucket, and begins with a stand-in for each object. So the rules
 * for a disk choose the parts, and only those are downloaded. The other files stay empty, because Hudi and Iceberg need their names.
 * The parts of a large table are not downloaded at all: reading a stand-in reads its object.
 */
import { existsSync, mkdirSync, readdirSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { mostBytesInMemory } from '../disk/row-writer.ts'
import { scratchFolder } from '../disk/scratch-file.ts'
import { cacheVariable, unwritable } from '../files/unwritable.ts'
import { useFiles } from '../files/file-refs.ts'
import { lakeLogs } from '../files/lake-tables.ts'
import { currentParts, imageFile } from '../files/part-files.ts'
import { wildcard } from '../files/path-pattern.ts'
import { isDiskError } from '../files/receive-file.ts'
import {
  type CopyOptions,
  inNewFolder,
  type LocalCopy,
  listVersions,
  shortHash,
  versionFolder,
  versionsOf,
  withEnding,
} from './copy-folder.ts'
import { withAddresses } from './remote-source.ts'
import { prefixesAbove, prefixOf, S3Place, type StoredObject } from './s3.ts'
import { findObjects, type Listing, withLakes } from './s3-listing.ts'

export async function s3Copy(address: string, options: CopyOptions): Promise<LocalCopy> {
  using place = await S3Place.open(address, options.signal)
  const found = await findObjects(place)
  const { objects } = found
  const isFile = objects[0].key === place.key
  if (!options.needsDownload && !options.only && isLargeTable(objects))
    return await inPlace(place, isFile ? { objects, lakes: [] } : await withLakes(place, found), options)
  if (isFile) return await copyFile(place, objects, options)
  // Models, records and images are read as folders, even if a pattern selects their files.
  if (options.only || objects.every(({ key }) => imageFile.test(key))) return await copyFolder(place, objects, options)
  const listing = await withLakes(place, found)
  const bucket = await cachedBucket(place, listing.objects, options, (dir) => fetchParts(place, listing, dir, options))
  return copyAt(bucket, place.pathIn(bucket, place.key))
}

const tableFile = /\.(parquet|pq|csv|tsv|jsonl?|ndjson)(\.(gz|zst))?$/i

/** A single compressed file cannot be divided among workers, so it is better kept in the cache. */
function isLargeTable(objects: readonly StoredObject[]): boolean {
  const parts = objects.filter(({ key }) => tableFile.test(key))
  if (objects.some(({ key }) => imageFile.test(key)) || (parts.length === 1 && /\.(gz|zst)$/i.test(parts[0].key))) return false
  return parts.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) > mostBytesInMemory()
}

/** The stand-ins belong to one command, because another one may find a newer version of the table meanwhile. */
async function inPlace(place: S3Place, listing: Listing, options: CopyOptions): Promise<LocalCopy> {
  let standIns: StandIns = new Map()
  const folder = await inNewFolder(scratchFolder(), 'TUTTI_SCRATCH', async ({ path }) => {
    const dir = resolve(path, place.bucket)
    try {
      standIns = await writeStandIns(place, listing, dir, options)
      await currentParts(place.pathIn(dir, place.key))
    } catch (error) {
      throw isDiskError(error) ? unwritable(path, 'written', error, 'TUTTI_SCRATCH') : withAddresses(error, dir)
    }
    return { path: dir }
  })
  const files = useFiles(Array.from(standIns, ([path, object]) => ({ ...object, path, bucket: place.bucket })))
  return {
    ...copyAt(folder.path, place.pathIn(folder.path, place.key)),
    [Symbol.dispose]() {
      files[Symbol.dispose]()
      folder[Symbol.dispose]()
    },
  }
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
      throw isDiskError(error) ? unwritable(versions, 'written', error, cacheVariable) : withAddresses(error, path)
    })
    return { path, version }
  })
  return copy.path
}

/** The objects that have not been downloaded, by their local paths. */
type StandIns = Map<string, StoredObject>

/** Only the logs of Delta and Iceberg get their content. */
async function writeStandIns(place: S3Place, { objects, lakes }: Listing, dir: string, options: CopyOptions): Promise<StandIns> {
  const standIns = new Map(objects.map((object) => [place.pathIn(dir, object.key), object]))
  for (const [path, { sizeBytes }] of standIns) {
    mkdirSync(dirname(path), { recursive: true })
    // A file with a hole takes no block of the disk.
    writeFileSync(path, '')
    if (sizeBytes > 0) truncateSync(path, 1)
  }
  for (const lake of lakes) await fetchInto(dir, place, takeOut(standIns, await lakeLogs(join(dir, lake))), options)
  return standIns
}

function takeOut(standIns: StandIns, paths: readonly string[]): StoredObject[] {
  const objects = paths.flatMap((path) => standIns.get(join(path)) ?? [])
  for (const path of paths) standIns.delete(join(path))
  return objects
}

async function fetchParts(place: S3Place, listing: Listing, dir: string, options: CopyOptions): Promise<void> {
  const standIns = await writeStandIns(place, listing, dir, options)
  const parts = (await currentParts(place.pathIn(dir, place.key))) ?? [...standIns.keys()]
  await fetchInto(dir, place, takeOut(standIns, parts), options)
  for (const path of standIns.keys()) writeFileSync(path, '')
}
