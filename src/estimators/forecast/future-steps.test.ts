import { expect, it } from 'vitest'
import { datePart } from '../../data/dates/date-parts.ts'
import { daySeconds } from '../../data/series/timeline.ts'
import { openSteps } from './future-steps.ts'

it('says when a series that is off season opens again, and which horizon reaches that day', () => {
  // The kiosk has values in the Januaries of 1970 to 1973.
  const values = Float64Array.from({ length: 1096 + 31 }, (_, day) => (datePart(day, 'month') === 0 ? 5 : Number.NaN))
  const kiosk = { key: ['kiosk'], timeline: { unit: 'second', step: daySeconds, origin: 0 }, start: 0, values, known: [] } as const
  const notes: string[] = []
  const open = [7, 335].flatMap((horizon) => openSteps([kiosk], horizon, { gaps: 'unknown' }, (text) => notes.push(text)))
  expect(open).toEqual([[], [334]])
  expect(notes[0]).toMatch(/kiosk is usually closed until 1974-01-01 .*above 334/)
})
