import { expect, it } from 'vitest'
import { Segment } from '../memory/segment.ts'
import { dualKernels, dualWords } from './dual-rows.ts'
import { conversionWords, convertedRows, type VisitedRows } from './stored-rows.ts'

const arena = Segment.create(2 ** 22, 'stored rows tests')
const [numRows, scale, shift] = [6, 1 / 255, -0.25]

function weightsAfterSweep(rows: VisitedRows): number[] {
  const kept = arena.allocate('float64', numRows * dualWords)
  const order = arena.allocate('int32', numRows)
  for (let row = 0; row < numRows; row++) {
    kept.set([0, 0, 0.5, row % 2 === 0 ? 9 : -9], row * dualWords)
    order[row] = row
  }
  const weights = arena.allocate('float64', rows.width + 1)
  const machine = { kept, order, weights, share: 1, largest: arena.allocate('float64', 1) }
  dualKernels(arena).sweep(rows, machine, numRows, { most: 9, least: 0, seed: 1 })
  return Array.from(weights)
}

it.each(['uint8', 'int32', 'float32', 'float64'] as const)('learns the same bits from rows of %s as from a normalised copy', (dtype) => {
  for (let width = 1; width <= 11; width++) {
    const features = arena.allocate(dtype, numRows * width)
    const values = arena.allocate('float64', features.length)
    for (let at = 0; at < features.length; at++) {
      features[at] = ((at * 97) % 300) - 40.5
      values[at] = features[at] * scale + shift
    }
    const expected = weightsAfterSweep({ values, width })
    expect(expected).not.toContain(0)
    const rows = convertedRows({ features, width, scale, shift }, arena.allocate('float64', conversionWords(width)))
    expect(weightsAfterSweep(rows)).toEqual(expected)
  }
})
