import { appendFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { readAll } from './byte-stream.ts'
import { bytesFromDriver, type DiskRef, fileRef, isOnThisHost, useFiles } from './file-refs.ts'
import { readingAhead } from './read-ahead.ts'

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

it('joins the small reads of several columns into few requests', async () => {
  const content = new Uint8Array(Uint32Array.from({ length: 2 ** 21 }, (_, at) => at).buffer)
  let requests = 0
  const read = readingAhead({ path: dir, sizeBytes: content.length, modifiedMs: 0, ends: '' }, async (start, end) => {
    requests++
    return content.subarray(start, end)
  })
  const [copy, half] = [Buffer.alloc(content.length), content.length / 2]
  for (let at = 0; at < half; at += 10_000) for (const from of [at, half + at]) await read(copy.subarray(from, from + 10_000), from)
  expect(copy.equals(content)).toBe(true)
  expect(requests).toBeLessThan(50)
  expect(await read(copy, content.length - 3)).toBe(3)
})
