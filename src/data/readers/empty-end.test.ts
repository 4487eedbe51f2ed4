import { expect, it } from 'vitest'
import { withoutEmptyEnd } from './empty-end.ts'

it.each([
  ['a;b\n1;2\n;\n;\n\n', 'a;b\n1;2\n'],
  ['a,b\r\n1,\r\n,\r\n', 'a,b\r\n1,\r\n'],
  ['a,b\n,\n1,2', 'a,b\n,\n1,2'],
  ['a,b\n1,"x\n,"\n', 'a,b\n1,"x\n,"\n'],
  ['\n\n', ''],
])('%j becomes %j for any piece size', async (text, kept) => {
  async function* cut(size: number): AsyncGenerator<Uint8Array> {
    // All pieces share one buffer, as they do when a file is read.
    const memory = new Uint8Array(size)
    for (let at = 0; at < text.length; at += size) {
      const bytes = Buffer.from(text.slice(at, at + size))
      memory.set(bytes)
      yield memory.subarray(0, bytes.length)
    }
  }
  for (let size = 1; size <= text.length; size++) {
    let found = ''
    for await (const piece of withoutEmptyEnd(cut(size))) found += Buffer.from(piece).toString()
    expect(found).toBe(kept)
  }
})
