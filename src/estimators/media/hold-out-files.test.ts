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
