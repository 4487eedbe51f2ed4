import { existsSync } from 'node:fs'
import { basename } from 'node:path'
import { listed } from '../../base/text/fault-text.ts'
import { asFileFault, faultAt } from '../files/file-fault.ts'
import type { FileBytes } from '../files/file-bytes.ts'
import { requireWhole } from '../files/whole-limit.ts'
import { directoryOf, type ZipEntry } from '../files/zip-entries.ts'
import type { NumpyArray, StoredArray } from './numpy-array.ts'
import { type SparseMatrix, sparseFormats, sparseMatrix } from './numpy-sparse.ts'
import { joinArrays } from './numpy-join.ts'

/** Common names of the arrays that contain the rows and the targets. */
const rowNames = ['x_train', 'train_images', 'x', 'data', 'features', 'images', 'arr_0']
const labelNames = ['y', 'target', 'targets', 'labels', 'label']

/** The name of the array that usually has the targets. @param rows - The array of the rows, in lower case */
export function usualLabels(names: readonly string[], rows = rowNames.find((name) => names.includes(name)) ?? ''): string | undefined {
  const usual = rows === 'arr_0' ? ['arr_1'] : rows.includes('train') ? ['y_train', 'train_labels'] : labelNames
  return usual.find((name) => names.includes(name))
}

/** The options that select arrays by name. */
export interface ArrayNames {
  /** A `.npy` file with the targets, or the name of their array in an `.npz` archive. */
  readonly labels?: string
  /** The arrays of an `.npz` archive that form a row, in the order of the model's inputs. */
  readonly inputs?: readonly string[]
  /** The arrays of an `.npz` archive that form the target. Their numbers stay unchanged, and get no class names. */
  readonly targets?: readonly string[]
}

/** Number of bytes at the end of an archive that are searched for its directory. */
const tailBytes = 2 ** 22

/** A sparse matrix in a file. */
export interface StoredMatrix {
  readonly shape: readonly number[]
  loadSparse(): Promise<SparseMatrix>
}

/** The arrays of a file that form a dataset. */
export interface ArchiveArrays {
  readonly rows: StoredArray | StoredMatrix
  readonly labels: StoredArray | undefined
  readonly test?: ArchiveArrays | undefined
}

const damagedArchive = (path: string, expected: string, error: unknown): Error =>
  asFileFault(error, { area: 'numpy', path, byte: 0 }, 'the archive is damaged', expected, 'fetch or write the file again')

/** The members of an archive by their names in lower case. Undefined if the file is no archive. */
export async function archiveMembers(file: FileBytes, path: string): Promise<Map<string, ZipEntry> | undefined> {
  try {
    const from = Math.max(0, file.byteLength - tailBytes)
    const entries = directoryOf(new Uint8Array(await file.slice(from)), from)
    return entries && new Map(entries.map((entry) => [entry.name.replace(/\.npy$/, '').toLowerCase(), entry]))
  } catch (error) {
    throw damagedArchive(path, 'a complete .npz archive', error)
  }
}

/**
 * Finds the rows and the targets of an `.npz` archive by name.
 * @param open - Opens another file, or a member of the archive
 * @throws {DataError} if the archive is damaged, or has no array with that name
 */
export async function archiveArrays(
  file: FileBytes,
  path: string,
  { labels: asked, inputs, targets, normalize }: ArrayNames & { readonly normalize?: object },
  open: (source: string | ZipEntry) => Promise<StoredArray>,
): Promise<ArchiveArrays> {
  const place = { area: 'numpy', path, byte: 0 }
  const damaged = (expected: string, error: unknown): Error => damagedArchive(path, expected, error)
  const entries = await archiveMembers(file, path)
  const names = entries ?? new Map<string, ZipEntry>()
  const find = async (name: string | undefined): Promise<StoredArray | undefined> => {
    const entry = names.get(name?.toLowerCase() ?? '')
    try {
      return entry && (await open(entry))
    } catch (error) {
      throw damaged('a complete .npz archive', error)
    }
  }
  const findAll = async (list: readonly string[], areRows = false): Promise<StoredArray | undefined> => {
    const arrays: [string, StoredArray][] = []
    for (const name of list) {
      const array = await find(name)
      if (!array) throw faultAt(place, 'an array was not found', `one of ${listed([...names.keys()])}`, `'${name}'`, 'correct its name')
      arrays.push([name, array])
    }
    return arrays.length > 0 ? joinArrays(path, arrays, areRows && normalize === undefined) : undefined
  }
  const load = async (name: string): Promise<NumpyArray | undefined> => (await find(name))?.load()
  const format = names.has('indptr') || names.has('offsets') || names.has('row') ? (await load('format'))?.values[0] : undefined
  const isFile = asked !== undefined && !names.has(asked.toLowerCase()) && existsSync(asked)
  const findLabels = async (expected: string, usual?: string): Promise<StoredArray | undefined> => {
    if (targets) return await findAll(targets)
    const labels = await (isFile ? open(asked) : find(asked ?? usual))
    if (labels || asked === undefined) return labels
    throw faultAt(place, 'the labels were not found', expected, `'${asked}'`, 'correct the option labels')
  }
  if (!inputs && typeof format === 'string' && sparseFormats.includes(format)) {
    const labels = await findLabels('a .npy file')
    const loadSparse = async (): Promise<SparseMatrix> => {
      const sizeBytes = [...names.values()].reduce((sum, entry) => sum + entry.sizeBytes, 0)
      requireWhole(basename(path), sizeBytes, { copies: 5, mend: 'save the rows as LIBSVM text, with sklearn.datasets.dump_svmlight_file' })
      const arrays = new Map<string, NumpyArray | undefined>()
      for (const name of ['shape', 'data', 'indptr', 'indices', 'offsets', 'row', 'col']) arrays.set(name, await load(name))
      try {
        return sparseMatrix(format, (name) => {
          const array = arrays.get(name)
          if (!array) throw new Error(`no array ${name}`)
          return array
        })
      } catch (error) {
        throw damaged(`a ${format} matrix as scipy.sparse.save_npz saves it`, error)
      }
    }
    return { rows: { shape: Array.from<number | string, number>((await load('shape'))?.values ?? [], Number), loadSparse }, labels }
  }
  const ofTargets = [...labelNames, asked ?? '', ...(targets ?? [])].map((name) => name.toLowerCase())
  const others = [...names.keys()].filter((name) => !ofTargets.includes(name))
  const rows = inputs?.[0]?.toLowerCase() ?? rowNames.find((name) => names.has(name)) ?? (others.length === 1 ? others[0] : undefined)
  if (rows === undefined) {
    const got = entries ? [...names.keys()].join(', ') || 'an empty archive' : 'different content'
    const expected = entries ? 'arrays x and y, or x_train and y_train' : 'a .npy array or an .npz archive'
    throw faultAt(
      place,
      'there are no rows',
      expected,
      got,
      'save the arrays under these names, or list them in the option inputs of readFile',
    )
  }
  const usualName = usualLabels([...names.keys()], rows)
  const labels = await findLabels(`one of ${listed([...names.keys()])}`, usualName)
  const train = { rows: (await (inputs ? findAll(inputs, true) : find(rows)))!, labels }
  const ofTest = (name: string): string => name.toLowerCase().replace('train', 'test')
  if (!rows.includes('train') || !names.has(ofTest(rows))) return train
  const test = await (inputs ? findAll(inputs.map(ofTest), true) : find(ofTest(rows)))
  return { ...train, test: { rows: test!, labels: await (targets ? findAll(targets.map(ofTest)) : find(usualName && ofTest(usualName))) } }
}
