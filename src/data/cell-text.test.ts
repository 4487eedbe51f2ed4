import { describe, expect, it } from 'vitest'
import { CsvCells } from './cell-text.ts'

const cellText = new CsvCells().text

describe('cellText', () => {
  it.each([
    ['+', '+'],
    ['-', '-'],
    ['--', '--'],
    ['-1.5', '-1.5'],
    ['<=50K', '<=50K'],
    ['=1+1', "'=1+1"],
    ['-cmd|x', "'-cmd|x"],
    ['@sum(a1)', "'@sum(a1)"],
    ['a, "b"', '"a, ""b"""'],
  ])('writes the class %s as %s', (name, cell) => {
    expect(cellText(name)).toBe(cell)
  })
})
