/** The options and helpers that all sources of collections share. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { subfolders } from '../../files/folder-entries.ts'
import type { CellOptions } from '../../tables/cell-blocks.ts'
import { type Collection, evenSample, type Example, type InputName, type TargetName } from '../collection.ts'
import { readHead } from '../../files/byte-stream.ts'
import { markedEncoding } from '../../files/text-bytes.ts'
import { DataError } from '../../../base/errors.ts'
import { faultText, listed } from '../../../base/text/fault-text.ts'
import { faultAt, openFault } from '../../files/file-fault.ts'

/** How to read boxes and masks, where the files leave a choice. */
export interface LabelOptions {
  /** Whether the boxes of a rotated photo belong to it as a viewer shows it, or to its stored pixels (default: detected). */
  readonly frame?: 'upright' | 'stored' | undefined
  /** Whether the values of a mask are classes, or number its objects (default: detected). */
  readonly masks?: 'classes' | 'objects' | undefined
}

export interface SourceOptions extends LabelOptions, Pick<CellOptions, 'sheet' | 'headerRow' | 'encoding' | 'delimiter' | 'header'> {
  /** The column of the labels (default: the last one that has no inputs). */
  readonly target?: string | number | undefined
  readonly task?: TargetName | undefined
  /** Columns that are not read as files. */
  readonly ignore?: readonly (string | number)[] | undefined
  /** The labels that mean that a row has none (default: the usual words of tables, such as NA). */
  readonly missingValues?: readonly string[] | undefined
  /** The column by which the rows are held out. */
  readonly group?: string | undefined
  /** The facts of a trained model. They decide where the source alone would leave a choice. */
  readonly known?: {
    readonly input: InputName
    readonly classes?: readonly string[] | undefined
    readonly column?: string | undefined
    readonly targetColumn?: string | undefined
  }
  readonly note: (text: string) => void
}

/** A source is recognised quickly, and read only when this is called. */
export type ReadSource = () => Promise<Collection>

export const isFile = (path: string): boolean => existsSync(path) && statSync(path).isFile()

/** The names in a path of Linux, macOS or Windows. */
export const partsOfPath = (path: string): string[] => path.split(/[\\/]+/)

export const withoutEnding = (path: string): string => path.replace(/\.[^./\\]+$/, '')

const setNames = {
  train: /^train(ing)?(_?set|\d{4})?$/i,
  test: /^test(ing)?(_?set|\d{4})?$/i,
  validation: /^(val(id(ation)?)?|dev)(_?set|\d{4})?$/i,
}

export type SetName = keyof typeof setNames

/** The set of rows that the name of a folder stands for. */
export const setOfFolder = (name: string): SetName | undefined =>
  (Object.keys(setNames) as SetName[]).find((set) => setNames[set].test(name))

/** @param path - A file, relative to the folder of its collection */
export const setOfFile = (path: string): SetName | undefined => partsOfPath(dirname(path)).map(setOfFolder).find(Boolean)

/** Chooses the training and test rows. Without a training set, all rows belong together. */
export function inSets(
  rows: readonly (readonly [SetName | undefined, Example])[],
  note: SourceOptions['note'],
): Pick<Collection, 'examples' | 'test'> {
  const rowsOf = (name: SetName): Example[] => rows.flatMap(([set, example]) => (set === name ? example : []))
  const examples = rowsOf('train')
  if (examples.length === 0) return { examples: rows.map(([, example]) => example) }
  // The test images of a contest have no labels.
  const scored = (['test', 'validation'] as const).find((name) => rowsOf(name).some(({ boxes }) => boxes?.length !== 0))
  const test = scored && rowsOf(scored)
  const others = rows.filter(([set]) => set === undefined || (set !== 'train' && set !== scored))
  const used = scored ? `and ${scored} sets` : 'set'
  if (others.length > 0) note(`files outside the training ${used} are left out, here ${others.length}, such as ${others[0][1].path}`)
  return { examples, ...(test && { test }) }
}

/**
 * Finds out where the paths in a list begin. They may be relative to a folder near the list, or come from another machine. One rule
 * applies to all, so a missing file is never replaced by another one of its name.
 * @param list - The file with the paths
 * @returns the function that gives the local path
 */
export function pathRule(list: string, paths: readonly string[]): (path: string) => string {
  const sample = evenSample(paths, 20)
  const folder = dirname(resolve(list))
  const plain = (path: string): string => resolve(folder, path.replaceAll('\\', '/'))
  const hitsOf = (rule: typeof plain): number => sample.filter((path) => isFile(rule(path))).length
  if (2 * hitsOf(plain) >= sample.length) return plain
  const groups = foldersNear(folder, basename(list))
  for (let skipped = 0; skipped < Math.min(32, partsOfPath(sample[0]).length); skipped++)
    for (const bases of groups) {
      const ruleOf = (base: string) => (path: string) => join(base, partsOfPath(path).slice(skipped).join('/'))
      const fitting = bases.filter((base) => 2 * hitsOf(ruleOf(base)) >= sample.length)
      if (fitting.length === 1) return ruleOf(fitting[0])
      if (fitting.length === 0) continue
      const got = listed(fitting.map((base) => basename(base)))
      throw faultAt({ area: 'data', path: list }, 'several folders have its files', 'one', got, 'add the folder to each path')
    }
  return plain
}

/** Groups of equally likely folders, from the most likely. `instances_val2017.json` belongs to `val2017`, and `val.csv` to `valid`. */
function foldersNear(folder: string, list: string): string[][] {
  const below = (path: string): string[] => subfolders(path).map((name) => join(path, name))
  const roots = /^(annotations?|labels?|meta(data)?|etc|data|splits?|lists?)$/i.test(basename(folder))
    ? [folder, dirname(folder)]
    : [folder]
  const inner = roots.flatMap(below).flatMap((path) => (/^(images|audio|videos)$/i.test(basename(path)) ? [path, ...below(path)] : path))
  const ofSet = inner.filter((path) => setInName(list) && setInName(basename(path)) === setInName(list))
  return [[folder], [process.cwd()], [dirname(folder)], ofSet, inner.slice(0, 50)]
}

/** The set that a word of a name stands for. */
export const setInName = (name: string): SetName | undefined =>
  name
    .split(/[\W_]+/)
    .map(setOfFolder)
    .find(Boolean)

/** The start of a file, as text. */
export async function headOf(path: string): Promise<string> {
  const bytes = await readHead(path, 2 ** 16)
  return new TextDecoder(markedEncoding(bytes)).decode(bytes)
}

/** Joins the lists in a folder, each of which has its set in its path. @throws {DataError} if two of them have the same file */
export async function joinLists(
  folder: string,
  lists: readonly string[],
  read: (path: string) => Promise<Collection>,
  note: SourceOptions['note'],
): Promise<Collection> {
  note(`the labels come from ${listed(lists)}`)
  const parts: Collection[] = []
  const listOf = new Map<string, string>()
  for (const list of lists) {
    const part = await read(join(folder, list))
    const shared = part.examples.find(({ path }) => listOf.has(path))?.path
    if (shared !== undefined)
      throw faultAt({ area: 'data', path: shared }, 'two lists have this file', 'one', `${listOf.get(shared)} and ${list}`, 'name one list')
    for (const { path } of part.examples) listOf.set(path, list)
    parts.push(part)
  }
  const rows = parts.flatMap(({ examples }, at) => examples.map((example) => [setInName(lists[at]), example] as const))
  const largest = parts.reduce((a, b) => (b.examples.length > a.examples.length ? b : a))
  return { ...largest, name: basename(folder), ...inSets(rows, note) }
}

export function textIn(path: string): string {
  try {
    const bytes = readFileSync(path)
    return new TextDecoder(markedEncoding(bytes)).decode(bytes)
  } catch (error) {
    throw openFault(path, error)
  }
}

export const linesIn = (path: string): string[] =>
  textIn(path)
    .split(/\r\n?|\n/)
    .map((line) => line.trim())

/** Public datasets have a few such pairs. */
const mostUnmatched = 0.05

/**
 * Labels whose image is gone teach nothing, so they are left out. But if as many images lack labels, the names do not match.
 * @param strays - The names of the labels without an image
 * @param bare - The names of the images without labels
 * @throws {DataError} if both are more than a few
 */
export function accountForStrays(strays: readonly string[], bare: readonly string[], images: number, note: SourceOptions['note']): void {
  if (strays.length === 0) return
  if (Math.min(strays.length, bare.length) <= Math.max(1, mostUnmatched * images))
    return note(`labels without an image are left out, here ${strays.length}, such as ${strays[0]}`)
  const got = `${strays.length} such as ${strays[0]}, and ${bare.length} images without labels, such as ${bare[0]}`
  throw new DataError(faultText('data: many labels have no image', 'matching names', got, 'correct the names, or remove these labels'))
}
