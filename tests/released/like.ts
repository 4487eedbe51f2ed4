import { expect } from 'vitest'

/** Matches a recorded value. Objects may have gained keys, and numbers may differ a little, because processors round differently. */
export function like(value: unknown, digits = 4): unknown {
  if (typeof value === 'number') return expect.closeTo(value, digits)
  if (Array.isArray(value)) return value.map((each) => like(each, digits))
  if (typeof value !== 'object' || value === null) return value
  return expect.objectContaining(Object.fromEntries(Object.entries(upgraded(value)).map(([key, each]) => [key, like(each, digits)])))
}

/** The changelog names this change: a score on training rows has no verdict, instead of a verdict with a warning. */
function upgraded(value: { verdict?: object; warnings?: { code: string }[] }): object {
  const warnings = value.warnings?.filter(({ code }) => code !== 'duplicates')
  if (!value.verdict || warnings?.length === value.warnings?.length) return value
  return { ...value, verdict: { ...value.verdict, code: 'untested' }, warnings }
}
