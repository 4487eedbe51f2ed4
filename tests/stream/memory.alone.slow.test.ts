import { join } from 'node:path'
import { expect, it } from 'vitest'
import { stream } from '../../dist/index.js'
import { collectGarbage } from '../../src/base/memory/collect-garbage.ts'
import { tempFolder } from '../temp-folder.ts'

const folder = tempFolder('stream-memory')

it('needs no more memory after ten million rows than after one million', { timeout: 600_000 }, async () => {
  const lines = Array.from(
    { length: 5000 },
    (_, row) => `${row % 97},${row % 13 === 0 ? `#-${row}` : 'usual'},${row % 97 < 40 ? 'a' : 'b'}\n`,
  )
  const block = lines.join('')
  const resident: number[] = []
  function* source(): Generator<Buffer> {
    yield Buffer.from('x,word,y\n')
    // Each block has new words.
    for (let count = 0; count < 2000; count++) {
      // Left alone, V8 allows itself more garbage for the first ten million rows.
      if (count % 10 === 0) collectGarbage('all')
      resident.push(process.memoryUsage.rss())
      yield Buffer.from(block.replaceAll('#', String(count)))
    }
  }
  const run = await stream({ source: source(), out: join(folder, 'run'), maxCategories: 4 })
  expect(run).toMatchObject({ rows: 10_000_000, badRows: 0 })
  // Garbage comes and goes, so the limit is wide. One number for each row would still exceed it.
  expect(Math.min(...resident.slice(-200)) - Math.max(...resident.slice(0, 200))).toBeLessThan(60e6)
})
