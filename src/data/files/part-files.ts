import { type Dirent, existsSync, lstatSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, extname, join, relative, resolve, sep } from 'node:path'
import { faultAt, fileFault, openFault } from './file-fault.ts'
import { refAt } from './file-refs.ts'
import { icebergVersions, withoutOldParts } from './lake-tables.ts'
import { alternatives, nameTest, wildcard } from './path-pattern.ts'
import { isTemporary } from '../../base/files/replace-file.ts'

/** Matches the names of image files. */
export const imageFile = /\.(png|jpe?g|jfif|mpo|webp|avif|gif|tiff?|bmp|p[bgp]m)$/i

/** Files that Spark, Hive and others write beside the parts: `_SUCCESS`, `_temporary`, `.part-0.crc`. */
const marker = /^\.|^_[^=]*$|\.crc$|_\$folder\$$|^deletion_vector_.*\.bin$/
/** Files that describe a dataset. */
const description = /^(readme|licen[cs]e)(\.txt)?$|\.md$/i

/** Whether a path has wildcards, and is not the name of an existing file. */
function isPattern(path: string): boolean {
  return wildcard.test(path) && !existsSync(path)
}

/**
 * Lists the files of a pattern or a folder in natural order (`part-2` before `part-10`). Empty files are left out, and a file
 * counts once, however many links lead to it.
 * @returns undefined for a single file, and for a folder that has images or no files
 * @throws {DataError} if a pattern matches nothing, or if the files have different extensions
 */
export function partFiles(path: string): readonly string[] | undefined {
  if (refAt(path)) return undefined
  try {
    const hasWildcards = isPattern(path)
    if (!hasWildcards && !isFolder(path)) return undefined
    const found = new Set<string>()
    for (const match of hasWildcards ? alternatives(path).flatMap(matches) : [path])
      for (const file of isFolder(match) ? filesBelow(match) : [match]) {
        if (!hasWildcards && imageFile.test(file)) return undefined
        if (!description.test(basename(file))) found.add(file)
      }
    if (!hasWildcards && found.size === 0) return undefined
    const files = naturalOrder(distinctFiles([...found].filter((file) => sizeOf(file) > 0)))
    if (!hasWildcards) refuseTestRows(path, files)
    if (files.length > 0) return sameFormat(path, files)
    const got = found.size > 0 ? 'only empty files' : 'no file that matches'
    throw fileFault({ area: 'data', path, what: 'no data files found', expected: 'at least one file', got, mend: 'check the path' })
  } catch (error) {
    throw openFault((error as NodeJS.ErrnoException).path ?? path, error)
  }
}

/** Like {@link partFiles}, but without the old files of a Delta table. Use it to read or count rows. */
export async function currentParts(path: string): Promise<readonly string[] | undefined> {
  const files = partFiles(path)
  return files && (await withoutOldParts(path, files))
}

/** Of several paths to one file, this keeps the most direct one, so that a link such as `latest` does not change the order of the rows. */
function distinctFiles(files: readonly string[]): readonly string[] {
  const linksIn = (path: string): number => (dirname(path) === path ? 0 : Number(lstatSync(path).isSymbolicLink()) + linksIn(dirname(path)))
  // Hard links differ only in their names.
  const detours = (path: string): number => linksIn(path) + path.split(/latest|current|newest/i).length
  const byTarget = new Map<string, string>()
  for (const file of files) {
    const { dev, ino, nlink } = statSync(file, { bigint: true })
    // Some network file systems have no unique inode numbers.
    const target = nlink > 1n && ino > 0n ? `${dev}:${ino}` : realpathSync.native(file)
    const other = byTarget.get(target)
    if (other === undefined || (detours(other) - detours(file) || extname(file).length - extname(other).length) > 0)
      byTarget.set(target, file)
  }
  return [...byTarget.values()]
}

const trainWord = /^train(ing)?(set|data)?$/i
const testWord = /^(test(ing)?|val(id(ation|ate)?)?|dev|eval(uation)?|holdout|heldout)(set|data)?$/i
const clearTestWord = /(?<![a-z])(test|valid(ation)?)(?![a-z])/i
/** A folder such as `dept=dev`, whose key is not a name for a split. */
const otherKey = /(?<![^/\\])(?![^/\\=]*(split|set|fold|part|stage|phase))[^/\\=]+=[^/\\]*[/\\]/gi

const has = (word: RegExp, name: string): boolean => name.split(/[^a-zA-Z]+|(?<=[a-z])(?=[A-Z])/).some((each) => word.test(each))

function commonFolder(files: readonly string[]): string {
  let common = dirname(files[0] ?? '')
  while (common !== dirname(common) && !files.every((file) => file.startsWith(`${common}${sep}`))) common = dirname(common)
  return common
}

/** Names a file of training rows and one of test or validation rows, if there are both. */
export function trainAndTest(files: readonly string[]): string | undefined {
  const common = commonFolder(files)
  const names = files.map((file) => relative(common, file))
  const train = names.find((name) => has(trainWord, name))
  const test = train && names.find((name) => has(testWord, name) && !has(trainWord, name))
  return test && `${train} and ${test}`
}

/** Joining `train.csv` and `test.csv` would make a model learn from its test rows. */
function refuseTestRows(path: string, files: readonly string[]): void {
  const got = trainAndTest(files)
  if (got === undefined) return
  // Words such as `dev` and `training` have other meanings too. In doubt, the reader joins the files and adds a note.
  const names = files.map((file) => relative(path, file))
  const areSplits = names.map((name) => name.replaceAll(otherKey, '')).every((name) => has(trainWord, name) || has(testWord, name))
  if (!areSplits && !names.some((name) => clearTestWord.test(name))) return
  const mend = 'name the training file, or a pattern for the files to join'
  throw faultAt({ area: 'data', path }, 'the folder has training and test rows', 'parts of one table', got, mend)
}

/** Size on disk of a file, of all parts, or of a folder of images, in bytes. @throws {DataError} if the path does not exist */
export function sourceBytes(path: string): number {
  return totalBytes(partFiles(path) ?? (isFolder(path) ? [...filesBelow(path)] : [path]))
}

/** Total size of the files on disk, in bytes. */
export function totalBytes(files: readonly string[]): number {
  return files.reduce((sum, file) => sum + sizeOf(file), 0)
}

/** The name of a file or folder. For a pattern, it is the last name without wildcards: `sales` for `sales/*.csv`. */
export function sourceName(path: string): string {
  let plain = resolve(path)
  while (/[*?[{]/.test(plain) && !existsSync(plain)) plain = dirname(plain)
  return basename(plain)
}

/** Whether a path is a folder, or a link to one. */
export function isFolder(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory()
}

function sizeOf(file: string): number {
  try {
    return refAt(file)?.sizeBytes ?? statSync(file).size
  } catch (error) {
    throw openFault(file, error)
  }
}

function sameFormat(path: string, files: readonly string[]): readonly string[] {
  const endingOf = (file: string): string => /\.[a-z]{3,}$/i.exec(file.replace(/\.(gz|zst|zip)$/i, ''))?.[0].toLowerCase() ?? ''
  const other = files.find((file) => endingOf(file) !== endingOf(files[0]))
  if (other === undefined) return files
  const chosen = files.filter((file) => endingOf(file) === (endingOf(files[0]) || endingOf(other)))
  const endings = [...new Set(chosen.map((file) => /\.[a-z]+(\.(gz|zst|zip))?$/i.exec(file)![0]))]
  const folder = commonFolder(chosen)
  const below = chosen.every((file) => dirname(file) === folder) ? '' : '**'
  const mend = `choose the files with a pattern such as '${join(folder, below, endings.length > 1 ? `*{${endings.join()}}` : `*${endings[0]}`)}'`
  throw fileFault({ area: 'data', path, what: 'the parts have different formats', expected: `files like ${files[0]}`, got: other, mend })
}

function entriesOf(folder: string): readonly Dirent[] {
  const isData = ({ name }: Dirent): boolean => !marker.test(name) && !(name === 'metadata' && icebergVersions(folder).length > 0)
  return isFolder(folder) ? readdirSync(folder, { withFileTypes: true }).filter(isData) : []
}

/** Links to folders are not followed, because they may form a loop. */
function* foldersFrom(folder: string): Generator<string> {
  yield folder
  for (const entry of entriesOf(folder)) if (entry.isDirectory()) yield* foldersFrom(join(folder, entry.name))
}

/** Links to folders are followed. If they form a loop, the operating system throws an error. */
function* filesBelow(folder: string): Generator<string> {
  for (const entry of entriesOf(folder)) {
    const path = join(folder, entry.name)
    if (!entry.isFile() && statSync(path, { throwIfNoEntry: false })?.isDirectory()) yield* filesBelow(path)
    else if (!isTemporary(entry.name)) yield path
  }
}

function matches(pattern: string): string[] {
  if (existsSync(pattern)) return [pattern]
  if (!wildcard.test(pattern)) return []
  const [folders, name] = [matches(dirname(pattern)), basename(pattern)]
  if (name === '**') return folders.flatMap((folder) => [...foldersFrom(folder)])
  const fits = nameTest(name)
  return folders.flatMap((folder) =>
    entriesOf(folder).flatMap((entry) => (fits(entry.name) && !isTemporary(entry.name) ? [join(folder, entry.name)] : [])),
  )
}

/** The order does not depend on the locale, so it is the same on all hosts. */
function naturalOrder(files: readonly string[]): readonly string[] {
  const keyOf = (file: string): string => `${file.replaceAll(/\d+/g, (digits) => digits.padStart(24, '0')).replaceAll(sep, '\0')}\0${file}`
  return files
    .map((file) => ({ file, key: keyOf(file) }))
    .sort((a, b) => (a.key < b.key ? -1 : 1))
    .map(({ file }) => file)
}
