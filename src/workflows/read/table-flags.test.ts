import { expect, it } from 'vitest'
import { DataError } from '../../base/errors.ts'
import { withTableFlags, withTableFlagsIn } from './table-flags.ts'

it.each([
  [
    "(numeric: ['price'] reads the numbers in them, categorical lists columns of words)",
    '(--numeric price reads the numbers in them, --categorical lists columns of words)',
  ],
  ["categorical: ['job title', 'a, b', 'it's']", `--categorical 'job title,"a, b",it'\\''s'`],
  [
    'or list it in missingValues, or read it as words with categorical: [0, 3]',
    'or list it in --missing-values, or read it as words with --categorical 0,3',
  ],
  ["say what stands first with dates: 'day' or 'month'", 'say what stands first with --dates day or month'],
  ["leave out columns with ignore: ['tags', 'geo']", 'leave out columns with --ignore tags,geo'],
  ["got 'y' (leave out target)", "got 'y' (leave out --target)"],
  ['column 3 (numeric) has dates: they are read as days', 'column 3 (numeric) has dates: they are read as days'],
])('%s', (said, typed) => {
  expect(withTableFlags(said)).toBe(typed)
})

it('withTableFlagsIn changes only usage errors of tutti', () => {
  const other = new RangeError('categorical: [0]')
  expect(withTableFlagsIn(other)).toBe(other)
  expect(withTableFlagsIn(new DataError('name it in categorical', { line: 3 }))).toMatchObject({
    message: 'name it in --categorical',
    details: { line: 3 },
  })
})
