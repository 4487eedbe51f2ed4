import { expect, it } from 'vitest'
import { ScratchFile } from '../../data/disk/scratch-file.ts'
import { upTo } from '../../base/up-to.ts'
import { RowWindow } from './row-window.ts'
import { ShuffledPasses } from './shuffled-passes.ts'

const file = ScratchFile.create()
file.write(Int32Array.from(upTo(10_000)))

function visited(start: number, end: number, epoch: number, from = 0): number[] {
  const data = {
    rows: 1024,
    width: 1,
    targetWidth: 1,
    features: new Int32Array(1024),
    targets: new Int32Array(1024),
    scale: 1,
    shift: 0,
    units: 1,
  }
  const all = [{ start: 0, end: 10_000, values: { file: file.ref, at: 0 } }]
  const passes = new ShuffledPasses(new RowWindow(data, { features: all, targets: all, rows: 10_000 }), { start, end }, 1, 30)
  return upTo(end - start - from).map((at) => data.features[passes.placeAt(epoch, from + at)]!)
}

it.each([
  [0, 10_000],
  [777, 9000],
  [5, 6],
  [0, 1020],
])('an epoch visits each of rows %i to %i once', (start, end) => {
  expect(visited(start, end, 3).sort((a, b) => a - b)).toEqual(upTo(end).slice(start))
})

it('every epoch has its own order, which can be resumed anywhere', () => {
  expect(visited(0, 10_000, 1)).not.toEqual(visited(0, 10_000, 0))
  expect(visited(0, 10_000, 1, 4321)).toEqual(visited(0, 10_000, 1).slice(4321))
})

it('the last hundred rows of an epoch come from all parts of the file', () => {
  expect(
    new Set(
      visited(0, 9190, 0)
        .slice(-100)
        .map((row) => Math.floor(row / 919)),
    ).size,
  ).toBe(10)
})
