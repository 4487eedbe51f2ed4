import { expect, it } from 'vitest'
import type { Selection } from '../shared/selection.ts'
import { OwnTable } from './own-table.ts'

const table = await OwnTable.open({ file: 'examples/customers.csv', columns: ['age'], ranges: {}, read: {} })
const heldOut = (site: string, secret: number, more = {}) =>
  table.select({ columns: [{ name: 'age' }], heldOut: 2, ...more } as Selection, site, new Uint8Array(32).fill(secret)).test

it('holds out other rows at each site, and always the same ones', () => {
  expect(heldOut('north', 1)).toEqual(heldOut('north', 2))
  expect(heldOut('north', 1)).not.toEqual(heldOut('south', 1))
})

it('lets the secret of the site choose the rows under a privacy budget', () => {
  expect(heldOut('north', 1, { epsilon: 1 })).toEqual(heldOut('north', 1, { epsilon: 1 }))
  expect(heldOut('north', 1, { epsilon: 1 })).not.toEqual(heldOut('north', 2, { epsilon: 1 }))
})
