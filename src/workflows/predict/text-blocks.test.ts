import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { textBlocks } from './text-blocks.ts'

const folder = tempFolder('text-blocks')

async function read(name: string, content: string, blockRows: number) {
  writeFileSync(join(folder, name), content)
  const found = { texts: [] as string[], progress: [] as string[], notes: [] as string[] }
  const reading = { trainedOn: undefined, blockRows, note: (line: string) => found.notes.push(line) }
  const blocks = textBlocks(join(folder, name), reading, { onProgress: ({ done, total }) => found.progress.push(`${done}/${total}`) })
  for await (const { block } of blocks) found.texts.push(...block.values)
  return found
}

it('keeps every text, although the parser forgets them after each of its blocks', async () => {
  const texts = Array.from({ length: 40_000 }, (_, row) => (row % 3 === 0 ? `w${row % 7}` : `text ${row},\nof é`))
  const found = await read(
    'long.csv',
    `id,text\n${texts.map((text, row) => `${row},${text.length > 2 ? `"${text}"` : text}\n`).join('')}`,
    15_000,
  )
  expect(found.texts).toEqual(texts)
  expect(found.progress).toEqual(['0/40000', '15000/40000', '30000/40000', '40000/40000'])
})

it('says so if empty lines are left out', async () => {
  expect((await read('gaps.csv', 'text\ngood\n\nbad\n', 9)).notes).toEqual([expect.stringContaining('empty lines are no rows')])
  expect((await read('quoted.csv', 'text\n"good\n\nfilm"\nbad\n\n', 9)).notes).toEqual([])
})

it('says so if a .txt file looks like a table', async () => {
  const { texts, notes } = await read('excel.txt', 'id\ttext\n1\tgood\n', 9)
  expect([texts, notes]).toEqual([['id\ttext', '1\tgood'], [expect.stringContaining('a table needs the ending .tsv')]])
  expect((await read('indented.txt', '\tgood\nbad\n', 9)).notes).toEqual([])
})

it('says so if the header looks like a text', async () => {
  const { texts, notes } = await read('bare.csv', 'a quiet film\nvery dull\n', 9)
  expect(texts).toEqual(['very dull'])
  expect(notes).toEqual(['bare.csv: the first line is read as the header; --no-header reads it as a text'])
})
