import { sumOf } from '../../base/sums.ts'
import { cutRange, rowLength } from '../disk/lazy-tensor.ts'
import { fileFault } from '../files/file-fault.ts'
import type { NumpyArray, StoredArray } from './numpy-array.ts'
import { numpyElement } from './numpy-element.ts'

const blockValues = 2 ** 18

/**
 * Several arrays as one, each row of which has their rows in order.
 * @param scalesImages - Whether bytes with at least two dimensions in a row are divided by 255, as they are without other arrays
 * @throws {DataError} unless all have numbers for the same rows
 */
export function joinArrays(path: string, named: readonly (readonly [string, StoredArray])[], scalesImages: boolean): StoredArray {
  const [[firstName, first]] = named
  const [rows = 0] = first.shape
  for (const [name, { shape, names, elements }] of named) {
    const fault = (expected: string, got: string): Error =>
      fileFault({ area: 'numpy', path, what: `the array ${name} cannot be used`, expected, got, mend: 'save numbers for each row' })
    if (names || elements[0].isText) throw fault('numbers', names ? 'records' : 'texts')
    if (shape[0] !== rows) throw fault(`${rows} rows, as in ${firstName}`, `the shape [${shape.join(', ')}]`)
  }
  if (named.length === 1) return first
  const arrays = named.map(([, array]) => array)
  const width = sumOf(arrays.map(rowLength))
  const divisors = arrays.map(({ elements, shape }) => (scalesImages && elements[0].isByte && shape.length > 2 ? 255 : 1))

  async function read(start: number, end: number): Promise<NumpyArray> {
    const joined = new Float64Array((end - start) * width)
    let column = 0
    for (const [number, array] of arrays.entries()) {
      const [own, divisor] = [rowLength(array), divisors[number]]
      let to = column
      for await (const { values } of array.blocks(start, end))
        for (let from = 0; from < values.length; from += own, to += width)
          for (let at = 0; at < own; at++) joined[to + at] = (values[from + at] as number) / divisor
      column += own
    }
    return { shape: [end - start, width], values: joined }
  }
  return {
    shape: [rows, width],
    names: undefined,
    elements: [numpyElement(arrays.every(({ elements }) => elements[0].isWhole) ? '<i8' : '<f8')!],
    async *blocks(start, end) {
      for (const range of cutRange({ start, end }, Math.ceil(blockValues / width))) yield await read(range.start, range.end)
    },
    load: () => read(0, rows),
  }
}
