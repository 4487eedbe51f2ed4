import { expect, it } from 'vitest'
import { holdOutFiles } from './hold-out-files.ts'

it('holds out a fifth of the files with all their rows', () => {
  const rows = Array.from({ length: 500 }, (_, row) => ({ path: `${row % 50}.wav`, label: 'a text' }))
  const { examples, test } = holdOutFiles({ name: 'list', input: 'audio', target: 'text', examples: rows }, {})
  expect([examples, test!].map((some) => [some.length, new Set(some.map(({ path }) => path)).size])).toEqual([
    [400, 40],
    [100, 10],
  ])
})

it('refuses to hold out the last files of folders, because they are sorted by class', () => {
  const examples = Array.from({ length: 20 }, (_, row) => ({ path: `${row}.wav`, label: row < 10 ? 'no' : 'yes' }))
  const folders = { name: 'words', input: 'audio', target: 'classes', examples } as const
  expect(() => holdOutFiles(folders, { split: 'last:20%' })).toThrow('would all have one class')
  expect(holdOutFiles({ ...folders, column: 'path' }, { split: 'last:20%' }).test).toEqual(examples.slice(16))
})
