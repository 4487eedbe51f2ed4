/** Lists folders of recordings, images or clips. */
import { type Dirent, readdirSync, realpathSync, statSync } from 'node:fs'
import { join, sep } from 'node:path'
import { faultAt, openFault } from './file-fault.ts'
import { imageFile, isFolder } from './part-files.ts'

/** The files in a folder and in all folders below it, sorted by name. */
export function filesFrom(folder: string): readonly string[] {
  return foldersFrom(folder).flatMap((each) => entriesOf(each).flatMap((entry) => (entry.isDirectory() ? [] : join(each, entry.name))))
}

/** A folder and all folders below it. */
export function foldersFrom(folder: string, seen = new Set<string>()): readonly string[] {
  const below = subfolders(folder)
  const real = realpathSync.native(folder)
  if (seen.has(real)) return []
  seen.add(real)
  return [folder, ...below.flatMap((name) => foldersFrom(join(folder, name), seen))]
}

/** The names of the folders in a folder. A link counts, unless it leads above or into this folder, which would repeat images. */
export function subfolders(folder: string): readonly string[] {
  const leadsElsewhere = (link: string): boolean => {
    const [own, target] = [folder, link].map((path) => join(realpathSync.native(path), sep))
    return !own.startsWith(target) && !target.startsWith(own)
  }
  const isLinked = (path: string): boolean => !imageFile.test(path) && isFolder(path) && leadsElsewhere(path)
  return entriesOf(folder)
    .filter((entry) => entry.isDirectory() || (entry.isSymbolicLink() && isLinked(join(folder, entry.name))))
    .map(({ name }) => name)
}

/** The entries of a folder, sorted by name, without hidden ones. */
export function entriesOf(folder: string): readonly Dirent[] {
  if (!statSync(folder, { throwIfNoEntry: false })?.isDirectory())
    throw faultAt({ area: 'images', path: folder }, 'cannot be opened', 'a folder of images', 'no folder', 'check the path')
  try {
    return readdirSync(folder, { withFileTypes: true })
      .filter(({ name }) => !name.startsWith('.'))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  } catch (error) {
    throw openFault(folder, error)
  }
}
