/** The files of an output folder, on a disk or on S3. Names are relative to the folder. */
import { existsSync, readdirSync, renameSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { makeFolder, writeError } from '../../base/files/replace-file.ts'
import { remoteKind } from '../remote/remote-source.ts'

export interface PartStore extends Disposable {
  /** The files in the folder itself, and in its subfolders for unfinished parts. */
  list(): Promise<string[]>
  /** On a disk, it fails if the subfolder does not exist, unless `makesFolder` is set. */
  write(name: string, bytes: Uint8Array, makesFolder?: boolean): Promise<void>
  move(from: string, to: string): Promise<void>
  remove(name: string): Promise<void>
}

/** The start of the subfolders for unfinished parts. Readers of tables skip names that start with an underscore. */
export const unfinished = '_tutti-unfinished-'

export async function openPartStore(folder: string): Promise<PartStore> {
  return remoteKind(folder) === 's3' ? await s3Store(folder) : diskStore(folder)
}

/** Its calls never wait, so the handler of a signal cannot run between them. */
function diskStore(folder: string): PartStore {
  const at = (name: string): string => join(folder, name)
  const namesIn = (name: string): string[] => (existsSync(at(name)) ? readdirSync(at(name)).map((own) => join(name, own)) : [])
  async function attempt<Result>(work: () => Result): Promise<Result> {
    try {
      return work()
    } catch (cause) {
      throw writeError(folder, cause)
    }
  }
  return {
    list: () => attempt(() => namesIn('').flatMap((name) => (name.startsWith(unfinished) ? namesIn(name) : [name]))),
    write: (name, bytes, makesFolder) =>
      attempt(() => {
        if (makesFolder) makeFolder(dirname(at(name)))
        writeFileSync(at(name), bytes, { flush: true })
      }),
    move: (from, to) => attempt(() => renameSync(at(from), at(to))),
    remove: (name) =>
      attempt(() => {
        rmSync(at(name), { force: true })
        if (name.startsWith(unfinished)) removeIfEmpty(at(dirname(name)))
      }),
    [Symbol.dispose]() {},
  }
}

export function removeIfEmpty(folder: string): void {
  try {
    rmdirSync(folder)
  } catch {
    // The folder has other files.
  }
}

async function s3Store(address: string): Promise<PartStore> {
  const { prefixOf, S3Place } = await import('../remote/s3.ts')
  const place = await S3Place.open(address)
  const prefix = prefixOf(place.key)
  return {
    async list() {
      const objects = [...(await place.list(prefix, { hasSubfolders: false })), ...(await place.list(prefix + unfinished))]
      return objects.map(({ key }) => key.slice(prefix.length))
    },
    write: async (name, bytes) => void (await place.upload(prefix + name, bytes, bytes.length)),
    async move(from, to) {
      await place.copy(prefix + from, prefix + to)
      await place.remove(prefix + from)
    },
    remove: (name) => place.remove(prefix + name),
    [Symbol.dispose]: () => place[Symbol.dispose](),
  }
}
