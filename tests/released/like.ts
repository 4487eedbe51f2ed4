import { expect } from 'vitest'

/** Matches a recorded value. Objects may have gained keys, and numbers may differ a little, because processors round differently. */
export function like(value: unknown, digits = 4): unknown {
  if (typeof value === 'number') return expect.closeTo(value, digits)
  if (Array.isArray(value)) return value.map((each) => like(each, digits))
  if (typeof value !== 'object' || value === null) return value
  return expect.objectContaining(Object.fromEntries(Object.entries(value).map(([key, each]) => [key, like(each, digits)])))
}
