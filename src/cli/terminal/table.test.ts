import { describe, expect, it } from 'vitest'
import { formatFacts, formatTable } from './table.ts'

describe('formatTable', () => {
  it('aligns columns and marks what is missing', () => {
    const rows = [
      { name: 'solo', time: 1.5 },
      { name: 'bsp', time: undefined },
    ]
    const text = formatTable(rows, [
      { title: 'system', value: (row) => row.name },
      { title: 'µs', value: (row) => row.time?.toFixed(2), align: 'right' },
    ])
    expect(text).toBe(['system    µs', '──────  ────', 'solo    1.50', 'bsp        –'].join('\n'))
  })

  it('wraps the widest columns if the table is too wide', () => {
    const rows = [{ name: 'solo', title: 'one worker by itself' }]
    const columns = [
      { title: 'system', value: (row: (typeof rows)[0]) => row.name },
      { title: 'what it is', value: (row: (typeof rows)[0]) => row.title },
    ]
    expect(formatTable(rows, columns, 20).split('\n')).toEqual([
      'system  what it is',
      '──────  ────────────',
      'solo    one worker',
      '        by itself',
    ])
    expect(formatTable(rows, columns, 5).split('\n')[0]).toBe('system  what')
  })

  it('formatFacts wraps long texts with a hanging indent', () => {
    const words = Array.from({ length: 60 }, (_, i) => `word${i}`)
    const lines = formatFacts([
      ['a', words.join(' ')],
      ['long', 'b'],
    ]).split('\n')
    expect(lines.at(-1)).toBe('long  b')
    expect(lines.slice(1, -1).every((line) => line.startsWith('      word'))).toBe(true)
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(110)
    expect(lines.slice(0, -1).join(' ').split(/\s+/).slice(1)).toEqual(words)
  })

  it('writes facts in two columns', () => {
    expect(
      formatFacts([
        ['cores', '2'],
        ['memory', '8 GiB'],
      ]),
    ).toBe('cores   2\nmemory  8 GiB')
  })
})

it('continues a wide table in a second one, which repeats the names of the rows', () => {
  const columns = ['group', 'name', 'first', 'second'].map((title) => ({ title, value: () => 'x', endsName: title === 'name' }))
  expect(formatTable([{}], columns, 20).match(/^group.*/gm)).toEqual(['group  name  first', 'group  name  second'])
})
