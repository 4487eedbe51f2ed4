import { expect, test } from 'vitest'
import { fc } from '../../../../tests/property.ts'
import { plainTreeKernels } from '../../../../tests/kernels/plain-trees.ts'
import { numBins } from '../../../base/kernels/trees.ts'
import { Segment } from '../../../base/memory/segment.ts'
import { cutFeature, layOutCutting } from './bins.ts'
import { groupsOf, partClashing, placeColumns } from './placed-columns.ts'

test('the bin of every feature can be recovered from its column, whether or not the sample contained the clashes', async () => {
  const d = 6
  const segment = Segment.create(2 ** 20, 'cuts')
  const memory = layOutCutting(60, (...of) => segment.allocate(...of))
  const row = fc.oneof(
    fc.nat(d - 1).map((own) => Array.from({ length: d }, (_, f) => (f === own ? 1 : 0))),
    fc.array(fc.constantFrom(0, 0, 0, 1, 2, Number.NaN), { minLength: d, maxLength: d }),
  )
  let numShared = 0
  await fc.assert(
    fc.property(fc.array(row, { minLength: 4, maxLength: 60 }), fc.nat(), (rows, some) => {
      const x = Float32Array.from(rows.flat())
      const sample = x.subarray(0, d * (1 + (some % rows.length)))
      const cuts = new Float32Array(d * numBins)
      const columnOf = (f: number) => sample.filter((_, at) => at % d === f)
      const flags = Array.from({ length: d }, (_, f) => cutFeature(columnOf(f), f, 255, { cuts }, memory))
      const places = { of: new Int32Array(d), clashes: new Int32Array(d) }
      const bin = (groups: ReturnType<typeof groupsOf>) => {
        const columns = placeColumns(groups, cuts, places)
        const bins = { values: new Uint8Array(x.length), columns: new Uint8Array(x.length), width: d }
        plainTreeKernels.bin(x, places, cuts, bins, 0)
        return { ...columns, ...bins, groups }
      }
      let binned = bin(groupsOf(flags.with(0, undefined)))
      if (places.clashes.some((each) => each > 0)) binned = bin(partClashing(binned.groups, ([f]) => places.clashes[places.of[f] >> 8] > 0))
      const { values, owners, count, alone } = binned
      numShared += count - alone
      for (let i = 0; i < x.length; i++) {
        const place = places.of[i % d]
        const own = values[i - (i % d) + (place >> 8)]
        const below = cuts.subarray((i % d) * numBins, (1 + (i % d)) * numBins).filter((cut) => cut < x[i]).length
        expect(owners[place]).toBe(i % d)
        if ((place & 255) === 0) expect(own).toBe(Number.isNaN(x[i]) ? 255 : below)
        else expect(own === (place & 255)).toBe(below > 0)
      }
      expect([...places.clashes].every((each) => each === 0)).toBe(true)
    }),
    { seed: 1, numRuns: 300 },
  )
  expect(numShared).toBeGreaterThan(30)
})
