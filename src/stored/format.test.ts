import { expect, it } from 'vitest'
import { type Format, headOf, upgraded } from './format.ts'

const format: Format = {
  kind: 'tutti-note',
  version: 3,
  migrations: [
    { upTo: 1, migrate: ({ words, ...note }) => ({ ...note, text: words.join(' ') }) },
    { upTo: 2, migrate: (note) => ({ ...note, length: note['text'].length }) },
  ],
}
const today = { format: 'tutti-note', version: 3, text: 'a b', length: 3 }

it.each([{ words: ['a', 'b'] }, { version: '2', text: 'a b' }, today])('%j gets the migrations since its version', (note) => {
  expect(upgraded(format, Object.freeze(note), 'note.json')).toEqual(today)
})

it.each([
  [{ version: 4 }, /^open: note.json was written by a newer tutti.*upgrade tutti\)$/],
  [{ version: 'x' }, /is damaged/],
  [{ format: 'tutti-model' }, /another kind/],
])('%j is refused in one line', (note, message) => {
  expect(() => upgraded(format, note, 'note.json')).toThrow(message)
})

it('a format may have its own names for the head', () => {
  expect(headOf({ ...format, fields: ['form', 'recordVersion'] })).toEqual({ form: 'tutti-note', recordVersion: 3 })
})
