import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { readAll } from './byte-stream.ts'
import { bytesFromDriver, type DiskRef, fileRef, isOnThisHost, useFiles } from './file-refs.ts'
import { ReadAhead } from './read-ahead.ts'

const dir = tempFolder('file-refs')
const textOf = async (path: string) => Buffer.from(await readAll(path, { mend: '' })).toString()

function described(name: string): DiskRef {
  writeFileSync(join(dir, name), 'a,b\n1,2\n')
  return fileRef(join(dir, name)) as DiskRef
}

it('reads only the described bytes of a file that grows', async () => {
  const ref = described('log.csv')
  expect(isOnThisHost(ref)).toBe(true)
  appendFileSync(ref.path, '3,4\n')
  {
    using _ = useFiles([ref])
    expect(await textOf(ref.path)).toBe('a,b\n1,2\n')
  }
  expect(await textOf(ref.path)).toBe('a,b\n1,2\n3,4\n')
})

it('refuses a file that has been written again', async () => {
  const ref = described('new.csv')
  writeFileSync(ref.path, 'a,b\n5,6\n')
  using _ = useFiles([ref])
  await expect(textOf(ref.path)).rejects.toThrow('new.csv: the file has changed')
})

it('sends no file that the driver has not described', async () => {
  await expect(bytesFromDriver({ ...described('one.csv'), path: join(dir, 'other.csv') }, 0, 1)).rejects.toThrow('a file of the table')
})

it.each([
  { columns: 2, columnBytes: 4e6, isAnnounced: false, mostRequests: 50 },
  { columns: 100, columnBytes: 1e5, isAnnounced: true, mostRequests: 2 },
  { columns: 20, columnBytes: 2e6, isAnnounced: true, mostRequests: 100 },
])('joins the small reads of $columns columns into few requests', async ({ columns, columnBytes, isAnnounced, mostRequests }) => {
  const content = Buffer.alloc(columns * columnBytes, 'a text whose length is a prime.')
  const lengths: number[] = []
  const file = new ReadAhead({ path: dir, sizeBytes: content.length, modifiedMs: 0, ends: '' }, async (start, end) => {
    lengths.push(end - start)
    return content.subarray(start, end)
  })
  const ranges = Array.from({ length: columns }, (_, at) => ({ start: at * columnBytes, end: (at + 1) * columnBytes }))
  if (isAnnounced) file.expect(ranges, true)
  const copy = Buffer.alloc(content.length)
  for (let at = 0; at < columnBytes; at += 10_000)
    for (const { start } of ranges) await file.read(copy.subarray(start + at, start + at + 10_000), start + at)
  expect(copy.equals(content)).toBe(true)
  expect(lengths.length).toBeLessThanOrEqual(mostRequests)
  expect(lengths.reduce((sum, length) => sum + length)).toBeLessThan(1.01 * content.length)
  expect(await file.read(copy, content.length - 3)).toBe(3)
})
