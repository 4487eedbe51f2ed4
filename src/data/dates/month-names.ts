import { fullYear } from './century.ts'

/** Month names without accents: English, German and French with their short forms, then Spanish, Italian, Portuguese and Dutch. */
const names = [
  'january januar janner janvier janv jan enero gennaio janeiro januari',
  'february februar feber fevrier fevr fev feb febrero febbraio fevereiro februari',
  'march maerz marz mars mrz mar marzo marco maart',
  'april avril apr avr abril aprile',
  'may mai mayo maggio maio mei',
  'june juni juin jun junio giugno junho',
  'july juillet juli juil jul julio luglio julho',
  'august aout aug agosto augustus',
  'september septembre sept sep septiembre settembre setembro',
  'october oktober octobre oct okt octubre ottobre outubro',
  'november novembre nov noviembre novembro',
  'december dezember decembre dec dez diciembre dicembre dezembro',
].map((spellings) => spellings.split(' '))
const month = `(?<month>${names.flat().join('|')})[.]?`
const weekdays = [
  '(?:mon|tue|tues|wed|wednes|thu|thurs|fri|sat|satur|sun)(?:day)?',
  '(?:mon|diens|donners|frei|sams|sonn)tag|mittwoch|mo|di|mi|do|fr|sa|so',
  '(?:lun|mar|mercre|jeu|vendre|same)di|dimanche|lun|mar|mer|jeu|ven|sam|dim',
].join('|')
const weekday = `(?:(?:${weekdays})[.,]* +)?`
const day = String.raw`(?<day>\d{1,2})(?:st|nd|rd|th|er)?`
const year = String.raw`(?<year>\d{4})`
const rest = String.raw`(?<rest>\D.*)?`

/** `1 Jan 2000`, `Jan 1, 2000`, `2000-Jan-01`, `Jan 2000`, `Jan-00`, `2000 Jan`, and `Sat Jan  1 08:15:00 UTC 2000` as `date` prints it. */
const forms = [
  `^${weekday}${day}(?:[-/. ]|de )*${month}(?:[-/., ]|de )*(?<year>\\d{4}|\\d\\d)${rest}$`,
  `^${weekday}${month} +${day},? +${year}${rest}$`,
  `^${year}[-/. ]${month}[-/. ]${day}${rest}$`,
  `^${month}[-/., ]*${year}$`,
  `^${month}(?:[-/]| ?['’])?(?<year>\\d\\d)$`,
  `^${year}[-/. ]?${month}$`,
  String.raw`^${weekday}${month} +${day}(?<rest> \d\d?:.*?) ${year}$`,
].map((form) => new RegExp(form, 'i'))
const anyWord = /\p{L}{3}/u
const anyMonth = new RegExp(`(?<![a-z])${month}`, 'i')
const accents = /\p{M}+/gu

const shortMonth = /^(\p{L}+)\.?[-/]?(0[1-9]|[12]\d|3[01])$/u

/** Whether texts such as `Jan-20` may be days without a year. Months have several names, and their years do not run from 1 to 31. */
export function mayLackYears(texts: readonly string[]): boolean {
  if (!texts.every((text) => shortMonth.test(text))) return false
  const matches = [...new Set(texts)].map((text) => shortMonth.exec(text)!)
  const numbers = [...new Set(matches.map((match) => Number(match[2])))]
  const hasFewNames = new Set(matches.map((match) => match[1])).size < 3
  return numbers.length > 2 && (hasFewNames || (Math.min(...numbers) <= 7 && Math.max(...numbers) >= 28))
}

/** Rewrites a date with a month name in the numeric form year-month-day. Returns any other text unchanged. */
export function withMonthNumber(text: string, firstYear: number): string {
  if (text.length > 80 || !anyWord.test(text)) return text
  const plain = text.normalize('NFD').replaceAll(accents, '')
  if (!anyMonth.test(plain)) return text
  for (const form of forms) {
    const found = form.exec(plain)?.groups
    if (!found) continue
    const name = found['month'].toLowerCase()
    const number = names.findIndex((spellings) => spellings.includes(name)) + 1
    return `${fullYear(found['year'], firstYear)}-${number}-${found['day'] ?? '1'}${found['rest'] ?? ''}`
  }
  return text
}
