/** Matches the arrays of an `.npz` archive with the inputs or the labels of a model. */
import { basename } from 'node:path'
import { DataError } from '../../base/errors.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import type { Dataset } from '../../data/dataset.ts'
import { elementCount, formatShape } from '../graph/graph.ts'
import { type JoinedPart, joinedInputs } from '../join-inputs.ts'
import { inputType, type Model } from '../model.ts'

type Extents = readonly number[]

/** The shape of each array, by its name in lower case. */
export type ArrayShapes = ReadonlyMap<string, Extents>

/** The inputs under the names that their author gave them, with their columns in a row. */
export function namedInputs(model: Model): JoinedPart[] {
  const joined = joinedInputs(model)
  if (joined.length > 0) return joined
  let end = 0
  return Object.entries(model.inputs).map(([name, spec]) => {
    const [start, { shape, dtype }] = [end, inputType(spec)]
    end += elementCount(shape)
    return { name, start, end, shape, isInteger: dtype === 'int32' }
  })
}

/** The reader options for these inputs. A model that takes its images as integers scales them itself. */
export function byteScaling(parts: readonly JoinedPart[]): Partial<Pick<Dataset, 'normalize'>> {
  const images = parts.filter(({ shape }) => shape.length > 1)
  return images.length > 0 && images.every(({ isInteger }) => isInteger) ? { normalize: { scale: 1, shift: 0 } } : {}
}

/** The array with the name of an input. The importer replaces some characters, and adds a number to the names that training uses. */
export function arrayNamed(arrays: ArrayShapes, name: string): string | undefined {
  const plain = (text: string): string => text.toLowerCase().replaceAll(/[^\p{L}\d]/gu, '')
  if (arrays.has(name.toLowerCase())) return name.toLowerCase()
  return [...arrays.keys()].find((array) => plain(array) === plain(name.replace(/-2$/, '')))
}

/** The arrays of the inputs, in order. Undefined if one array of another name may have whole rows. @throws as {@link requireArrays} */
export function inputArrays(path: string, arrays: ArrayShapes, parts: readonly JoinedPart[], width: number): string[] | undefined {
  const hasWholeRows = parts[0]?.end === width || [...arrays.values()].some((shape) => elementCount(shape.slice(1)) === width)
  // A plain table may also have its target among its columns.
  const isTable = parts.length === 1 && arrays.size === 1 && [...arrays.values()][0]!.length === 2
  if (isTable || arrays.has('indptr') || (hasWholeRows && !parts.every(({ name }) => arrayNamed(arrays, name)))) return undefined
  return requireArrays(path, arrays, parts)
}

/** The array of each part. @throws {DataError} if one is missing, or has another shape */
export function requireArrays(path: string, arrays: ArrayShapes, parts: readonly JoinedPart[]): string[] {
  return parts.map(({ name, shape }) => {
    const array = arrayNamed(arrays, name)
    if (array === undefined) {
      const [expected, got] = [listed(parts.map((part) => part.name)), listed([...arrays.keys()])]
      throw new DataError(faultText(`data: ${basename(path)} has no array ${name}`, expected, got, "save numbers under the model's names"))
    }
    const row = arrays.get(array)!.slice(1)
    if (elementCount(row) === elementCount(shape) && !isTransposed(row, shape)) return array
    const what = `data: the array ${array} of ${basename(path)} does not fit the model`
    throw new DataError(faultText(what, `rows of ${formatShape(shape)}`, formatShape(row), 'save it in the shape of the export'))
  })
}

/** Whether two shapes have the same extents in another order, as images with their channels first and last have. */
export function isTransposed(one: Extents, other: Extents): boolean {
  const [a, b] = [one.filter((extent) => extent > 1), other.filter((extent) => extent > 1)]
  const sorted = (extents: Extents): string => extents.toSorted((x, y) => x - y).join()
  return a.join() !== b.join() && sorted(a) === sorted(b)
}
