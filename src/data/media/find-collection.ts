/** Recognises the source of a collection. */
import { statSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { ConfigError, DataError, TuttiError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { filesFrom } from '../files/folder-entries.ts'
import { isFolder, partFiles } from '../files/part-files.ts'
import { remoteKind } from '../remote/remote-source.ts'
import { type Collection, type Example, fileNouns, inputNameOf } from './collection.ts'
import { forWorkers, offered } from './media-file.ts'
import { findCocoFolders, isCoco, looksLikeCoco, readCoco } from './sources/coco.ts'
import { findCvatFolder } from './sources/cvat.ts'
import { classFolders, findMaskFolders, mostCommonInput } from './sources/folders.ts'
import { findImageClasses } from './sources/image-classes.ts'
import { findPathTable } from './sources/path-table.ts'
import { headOf, isFile, joinLists, type ReadSource, setOfFolder, type SourceOptions, withoutEnding } from './sources/source.ts'
import { findVocFolder } from './sources/voc.ts'
import { findYoloFolder, readYoloSettings, yamlFile } from './sources/yolo.ts'

/** The paths in a binary table can only be seen by decoding it, which would delay every large table. */
const mostBinaryBytes = 2 ** 20

/** Whether a path is a collection, and not an ordinary table. Folders with classes of images can be both, so they do not count. */
export async function namesFiles(path: string, options: Omit<SourceOptions, 'note'>): Promise<boolean> {
  try {
    if (remoteKind(path) || !(isFolder(path) || isFile(path) || partFiles(path))) return false
    return (await findSource(path, { ...options, note() {} }, options.known !== undefined && !isFolder(path))) !== undefined
  } catch (error) {
    // The reader of tables reports the cause.
    if (error instanceof TuttiError) return false
    throw error
  }
}

/** Whether a path is a collection that is no table. */
export async function listsFiles(path: string, options: Omit<SourceOptions, 'note'> = {}): Promise<boolean> {
  return (await namesFiles(path, options)) && (isFolder(path) || yamlFile.test(path) || (await isCoco(path)))
}

/** The folders of Hugging Face have their labels in such tables. */
const isMetadata = (file: string): boolean => /^metadata\.(csv|jsonl)$/.test(basename(file))

/** The images of a folder that has one subfolder for each class, and no other labels. Undefined for all other paths. */
export async function imageClassesIn(path: string): Promise<Collection | undefined> {
  return isFolder(path) && !filesFrom(path).some(isMetadata) ? await findImageClasses(path, { note() {} })?.() : undefined
}

/** Lists the files and their labels. @throws {DataError} with the row, if a file is missing */
export async function openCollection(path: string, options: SourceOptions): Promise<Collection> {
  const read = await findSource(path, options, true)
  if (!read) {
    const what = `data: ${basename(path)} has no ${options.known ? `${fileNouns[options.known.input]}s` : 'recordings, images or clips'}`
    throw new ConfigError(faultText(what, 'folders of them, a table with their paths, or COCO JSON', 'other data', 'check the path'))
  }
  const collection = await read()
  requireFit(collection, options)
  requirePixels(collection)
  const { examples, test } = collection
  const offer = (example: Example): Example => (collection.skipsBroken ? offered : forWorkers)(inFrame(example, options.frame))
  const ofMasks = collection.target === 'mask' && present({ masks: options.masks, unlabelled: options.missingValues })
  return { ...collection, ...ofMasks, examples: examples.map(offer), ...(test && { test: test.map(offer) }) }
}

function inFrame(example: Example, asked: SourceOptions['frame']): Example {
  if (asked === 'stored') return { ...example, isStored: true }
  return asked && example.frame ? { ...example, frame: { ...example.frame, isUpright: true } } : example
}

async function findSource(path: string, options: SourceOptions, isRequired: boolean): Promise<ReadSource | undefined> {
  if (isFolder(path)) return await findInFolder(resolve(path), options, isRequired)
  if (inputNameOf(path)) return undefined
  const parts = partFiles(path)?.map((part) => resolve(part))
  if (parts) return (await findSource(parts[0], options, isRequired)) && joined(dirname(parts[0]), parts, options)
  if (yamlFile.test(path)) return () => readYoloSettings(path, options)
  const head = await headOf(path)
  if (looksLikeCoco(head)) return () => readCoco(path, options.note)
  const isBinary = /\.(parquet|arrow|feather|xlsx)$/i.test(path)
  const mayHavePaths = isBinary ? statSync(path).size <= mostBinaryBytes : head.match(/\.[a-z3][a-z\d]{1,3}\b/gi)?.some(inputNameOf)
  return isRequired || mayHavePaths ? await findPathTable(path, options, isRequired) : undefined
}

/** @param lists - Absolute, or relative to the folder */
function joined(folder: string, lists: readonly string[], options: SourceOptions): ReadSource {
  const names = lists.map((list) => relative(folder, resolve(folder, list)))
  return () => joinLists(folder, names, (list) => openCollection(list, options), options.note)
}

/** Tables such as `train.csv` and `test.csv` say which files belong to which set. */
async function findTablesOfSets(folder: string, files: readonly string[], options: SourceOptions): Promise<ReadSource | undefined> {
  const tables = files.filter((file) => /^\w+\.[ct]sv$/.test(file) && setOfFolder(withoutEnding(file)))
  for (const table of tables) if (!(await findPathTable(join(folder, table), options, false))) return undefined
  return tables.length > 1 ? joined(folder, tables, options) : undefined
}

async function findInFolder(folder: string, options: SourceOptions, isRequired: boolean): Promise<ReadSource | undefined> {
  const files = filesFrom(folder)
    .map((file) => file.slice(folder.length + 1))
    .filter((file) => !file.includes('__MACOSX'))
  const input = options.known?.input ?? mostCommonInput(files)
  if (input === undefined || !files.some((file) => inputNameOf(file) === input)) return undefined
  const marked = input === 'image' && options.task !== 'classes' && (await findBoxesOrMasks(folder, files, options))
  if (marked) return marked
  const ofClasses = input === 'image' && options.target === undefined && findImageClasses(folder, options)
  if (ofClasses && !isRequired) return undefined
  const tables = files.filter(isMetadata)
  if (tables.length > 0 && (await findPathTable(join(folder, tables[0]), options, false))) return joined(folder, tables, options)
  if (ofClasses) return ofClasses
  // Common Voice has such tables beside one folder with all recordings.
  const hasOneFolder = new Set(files.filter(inputNameOf).map(dirname)).size === 1
  const ofSets = input !== 'image' && hasOneFolder && (await findTablesOfSets(folder, files, options))
  if (ofSets) return ofSets
  return input !== 'image' || isRequired ? classFolders(folder, files, input, options) : undefined
}

async function findBoxesOrMasks(folder: string, files: readonly string[], options: SourceOptions): Promise<ReadSource | undefined> {
  const inFolders = findMaskFolders(folder, files, options)
  const masks = inFolders && ((await findTablesOfSets(folder, files, options)) ?? inFolders)
  if (masks && options.task === 'mask') return masks
  const boxes =
    (await findCocoFolders(folder, files, options)) ?? findYoloFolder(folder, files, options) ?? findCvatFolder(folder, files, options)
  if (boxes && masks && !options.task)
    options.note(`${basename(folder)} has boxes and masks, and the model learns the boxes (for the masks, list them in a table)`)
  if (boxes || (masks && options.task !== 'boxes')) return boxes ?? masks
  return findVocFolder(folder, files, options) ?? masks
}

const tableOptions = {
  target: 'target',
  ignore: 'ignore',
  group: 'a split by a column',
  missingValues: 'missingValues',
  sheet: 'sheet',
  headerRow: 'headerRow',
  encoding: 'encoding',
} as const

function requireFit({ name, input, target, column }: Collection, options: SourceOptions): void {
  const misplaced = (options.frame && target !== 'boxes' && 'frame') || (options.masks && target !== 'mask' && 'masks')
  if (misplaced) throw new ConfigError(`data: ${misplaced} does not apply to ${name}, which has other labels (leave it out)`)
  const given = { ...options, ...(target === 'mask' && { missingValues: undefined }) }
  const unused = Object.entries(tableOptions).find(([option]) => given[option as keyof typeof tableOptions] !== undefined)
  if (unused && column === undefined)
    throw new ConfigError(
      faultText(`data: ${unused[1]} does not apply to ${name}`, 'a table', 'files with their own labels', 'leave it out'),
    )
  if (options.task !== undefined && options.task !== target)
    throw new ConfigError(faultText(`data: ${name} has other labels`, options.task, target, 'check the path and the task'))
  const needed = target === 'text' ? 'audio' : target === 'mask' ? 'image' : input
  if (input !== needed)
    throw new ConfigError(
      faultText(`data: the task ${target} does not fit ${name}`, `${fileNouns[needed]}s`, `${fileNouns[input]}s`, 'check the target'),
    )
}

/** Only YOLO has boxes in fractions of the image. In other formats, they would all be smaller than a pixel. */
function requirePixels({ name, examples }: Collection): void {
  const boxes = examples.flatMap(({ boxes: own = [], frame }) => (frame?.width === 1 ? [] : own))
  if (boxes.length === 0 || boxes.some(({ x, y, width, height }) => Math.max(x, y, width, height) > 1)) return
  throw new DataError(faultText(`data: the boxes of ${name} are too small`, 'pixels', '0 to 1', 'multiply them by the size of the image'))
}
