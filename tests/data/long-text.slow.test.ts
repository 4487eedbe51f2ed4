import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { data } from 'tutti'
import { afterAll, expect, it } from 'vitest'

const folder = mkdtempSync(join(tmpdir(), 'tutti-text-'))
afterAll(() => rmSync(folder, { recursive: true }))

// The file is long enough to be read by several threads.
it('reads every cell of a long file that is split among threads', async () => {
  const path = join(folder, 'long.csv')
  const words = ['plain', '"with, comma"', '"two\nlines"', '"a ""quote"""', 'grün']
  const names = ['plain', 'with, comma', 'two\nlines', 'a "quote"', 'grün']
  const rows = 900_000
  const wordOf = (row: number): number => (row * 7 + (row >> 5)) % words.length
  const numberAt = (row: number): number => ((row * 7919) % 2_000_003) / 100 - 5000
  let text = 'value,word,count,target\n'
  for (let row = 0; row < rows; row++)
    text += `${numberAt(row).toFixed(2)},${words[wordOf(row)]},${row % 1000},${row % 3 === 0 ? 'yes' : 'no'}\n`
  writeFileSync(path, text)

  const { features, target, categories, classes, rows: found } = await data.readCsv(path)
  expect(found).toBe(rows)
  expect(classes).toEqual(['no', 'yes'])
  const sorted = [...names].sort()
  expect(categories?.[1]).toEqual(sorted)
  const codes = names.map((name) => sorted.indexOf(name))
  let wrong = 0
  for (let row = 0; row < rows; row++) {
    const at = 3 * row
    const isRight =
      features.values[at] === Math.fround(Number(numberAt(row).toFixed(2))) &&
      features.values[at + 1] === codes[wordOf(row)] &&
      features.values[at + 2] === row % 1000 &&
      target?.values[row] === (row % 3 === 0 ? 1 : 0)
    if (!isRight) wrong++
  }
  expect(wrong).toBe(0)

  // The error names the right line, although another thread has read further.
  writeFileSync(path, `${text}1,plain,oops,yes\n${text.slice(text.indexOf('\n') + 1)}`)
  const lines = text.split('\n').length
  await expect(data.readCsv(path, { detect: 'basic' })).rejects.toThrow(new RegExp(`line ${lines}: column 2 \\(count\\) is not a number`))
})
