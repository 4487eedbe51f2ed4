import { mkdirSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { startWorkersAhead, threadsFor } from './workers-ahead.ts'

const folder = tempFolder('workers-ahead')
const cores = availableCores()

function fileOf(name: string, mibPerCore: number): string {
  const path = join(folder, name)
  writeFileSync(path, '')
  truncateSync(path, mibPerCore * cores * 2 ** 20)
  return path
}

describe('the threads that start ahead', () => {
  it('are one for each core if the parts are large together', () => {
    mkdirSync(join(folder, 'parts'))
    const parts = [fileOf('parts/a.parquet', 5), fileOf('parts/b.parquet', 5)]
    for (const paths of [parts, [join(folder, 'parts')], [join(folder, 'parts/*')]]) expect(threadsFor(paths, {})).toBe(cores)
    expect(threadsFor(parts.slice(1), {})).toBe(0)
  })

  it('are none for files that the driver reads', () => {
    expect(threadsFor([fileOf('a.csv.gz', 9), fileOf('a.npy', 9), '-', 'mnist'], {})).toBe(0)
  })

  it.each([{ fabric: 'mpi' as const }, { hosts: ['a'] }, { rows: 10 }, { memory: '1GB' }, { workers: cores + 1 }])(
    'are none with %j',
    (flags) => {
      expect(threadsFor([fileOf('a.csv', 20)], flags)).toBe(0)
    },
  )

  it('leave a missing file to the checks of the command', async () => {
    await expect(startWorkersAhead([join(folder, 'missing.csv')], {})).resolves.toBeUndefined()
  })
})
