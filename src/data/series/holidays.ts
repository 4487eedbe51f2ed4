import { ConfigError } from '../../base/errors.ts'
import { loadHolidays } from '../../base/memory/optional-packages.ts'
import { brief } from '../../base/text/fault-text.ts'
import { datePart } from '../dates/date-parts.ts'
import { daysOf } from '../dates/date-text.ts'

/** The name of the public holiday on each date, in days since 1970-01-01. */
export type Holidays = Readonly<Record<number, string>>

/** The holidays of all years from one date to another. @param place - A code such as `DE`, `DE-BY` or `DE-BY-A` */
export async function holidaysOf(place: string, first: number, last: number): Promise<Holidays> {
  const calendar = await calendarFor(place)
  const found: Record<number, string> = {}
  for (let year = Math.max(1900, datePart(first, 'year')); year <= datePart(last, 'year'); year++)
    for (const { date, start, end, name, type } of calendar.getHolidays(year, 'en')) {
      if (type !== 'public') continue
      const length = Math.max(1, Math.round((end.getTime() - start.getTime()) / 86_400_000))
      for (let day = 0; day < length; day++) found[daysOf(date.slice(0, 10), 'year') + day] ??= name
    }
  return found
}

/** The package itself would answer an unknown code with fewer holidays, or with none. */
async function calendarFor(place: string) {
  const Calendar = await loadHolidays()
  const all = new Calendar()
  const codes = place.toUpperCase().split(/[-_.]/)
  const [country, state, region] = codes
  const lists = [() => all.getCountries(), () => all.getStates(country), () => all.getRegions(country, state)]
  for (const [at, code] of codes.entries()) {
    const known = Object.keys(lists[at]?.() ?? {})
    if (known.includes(code)) continue
    const whole = codes.slice(0, at).join('-')
    const expected =
      at === 0 ? 'the ISO code of a country, such as DE, GB or US-CA' : [whole, ...known.map((each) => `${whole}-${each}`)].join(', ')
    throw new ConfigError(`holidays: unknown place '${brief(place)}' — expected ${expected}`)
  }
  return new Calendar(country, state, region)
}
