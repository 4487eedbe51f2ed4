import { expect, it } from 'vitest'
import { CountedNotes } from './counted-notes.ts'

function linesOf(textOf: (number: number) => string): string[] {
  const lines: string[] = []
  using notes = new CountedNotes((text) => lines.push(text))
  for (let number = 0; number < 5000; number++) notes.add(textOf(number))
  return lines
}

it('counts the copies of a note', () => {
  expect(linesOf(() => 'repeated')).toEqual(['repeated', 'further problems like these: 4,999'])
})

it('counts different notes, too', () => {
  expect(linesOf(String)).toHaveLength(21)
})
