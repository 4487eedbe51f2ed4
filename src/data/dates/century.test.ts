import { expect, test } from 'vitest'
import { firstYearOf, yearFrom } from './century.ts'

test.each([
  ['joined', 1940, 1999],
  ['joined', 1920, 1999],
  ['joined', 1935, 2007],
  ['joined', 1927, 2026],
  ['month', 1949, 1960],
  ['sold', 1995, 2026],
  ['ends', 2024, 2056],
  ['maturity', 2045, 2075],
  ['DOB', 1928, 1935],
])('the years of %s run from %i to %i', (name, first, last) => {
  const years = Array.from({ length: last - first + 1 }, (_, at) => first + at)
  const usual = years.map((year) => yearFrom(1969, year))
  const firstYear = firstYearOf(usual, name, 2026)
  expect(usual.map((year) => yearFrom(firstYear, year))).toEqual(years)
})

test('a placeholder does not move recent years', () => {
  expect(firstYearOf([1970, 2024, 2025], 'sold', 2026)).toBe(1969)
})
