import { expect, it } from 'vitest'
import { u } from '../../../base/rng.ts'
import { upTo } from '../../../base/up-to.ts'
import { effectsOf } from '../adjust.ts'
import type { Frame } from '../past.ts'

/** Day 0 is Sunday, 1 January 2023. */
const firstDay = Date.UTC(2023, 0, 1) / 864e5
const timeline = { unit: 'second', origin: firstDay * 86_400, step: 86_400 } as const
const [length, horizon] = [416, 300]
const isWeekend = (day: number): boolean => day % 7 === 0 || day % 7 === 6

/** The future days with an effect, if a shop sells 200 more on its paydays. */
function specialAhead(paydays: readonly number[], seed: number, holidays?: Frame['holidays']): number[] {
  const noise = (day: number): number => 5 * Math.sqrt(-2 * Math.log(1 - u(seed, 0, day, 0))) * Math.cos(2 * Math.PI * u(seed, 1, day, 0))
  const values = Float64Array.from(upTo(length), (day) => (isWeekend(day) ? 70 : 100) + (paydays.includes(day) ? 200 : 0) + noise(day))
  const frame = { timeline, seasons: [7], horizon, holidays }
  return [...effectsOf({ ...frame, values, origin: length - 1, known: [] }, frame).days.keys()].filter((day) => day >= length)
}

it.each<[string, number[], number, number[]]>([
  ['on the Friday before the 25th', [25], -1, []],
  ['on the Monday after the 25th', [25], 1, []],
  ['on the 25th, even on a weekend', [25], 0, []],
  ['in the month before the 1st', [1], -1, []],
  ['on the first business day', [1], 1, []],
  ['on the last business day', [0], -1, []],
  ['twice a month', [0, 15], -1, []],
  ['before a holiday', [25], -1, [358, 449]],
])('finds a payday %s', (_, dates, move, free) => {
  const moved = (day: number): number => (move !== 0 && (isWeekend(day) || free.includes(day)) ? moved(day + move) : day)
  const paydays = upTo(25).flatMap((month) => dates.map((date) => moved(Date.UTC(2023, month, date) / 864e5 - firstDay)))
  const holidays = Object.fromEntries(free.map((day) => [firstDay + day, 'feast']))
  expect(specialAhead(paydays, 1, holidays)).toEqual(paydays.filter((day) => day >= length && day < length + horizon))
})

it('finds hardly any special day in noise', () => {
  expect(upTo(20).flatMap((seed) => specialAhead([], seed)).length / (20 * horizon)).toBeLessThan(0.002)
})
