import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import type { Selection } from '../shared/selection.ts'
import { OwnTable } from './own-table.ts'

const root = tempFolder('own-table')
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

it('counts the rows without a person as one person', async () => {
  const file = join(root, 'visits.csv')
  writeFileSync(file, 'name,age\nAda,30\n,41\nBo,52\n,63\n,74\n')
  const visits = await OwnTable.open({ file, columns: ['age'], person: 'name', ranges: {}, read: {} })
  expect(visits.countPersons([0, 1, 2, 3, 4])).toBe(3)
})

it('lets no earlier export decide which rows are held out under a privacy budget', async () => {
  async function heldOutOf(batch: number, memory: string): Promise<Int32Array> {
    const file = join(root, `${batch}.csv`)
    writeFileSync(file, ['age,batch', ...Array.from({ length: 200 }, (_, row) => `${row % 70},${batch}`)].join('\n'))
    const own = await OwnTable.open({ file, columns: ['age'], ranges: {}, read: {} })
    own.recallExports(join(root, memory))
    return own.select({ columns: [{ name: 'age' }], heldOut: 2, epsilon: 1 } as Selection, 'north', new Uint8Array(32)).test
  }
  await heldOutOf(1, 'old')
  expect(await heldOutOf(2, 'old')).toEqual(await heldOutOf(2, 'new'))
})
