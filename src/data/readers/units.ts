import { excerpt } from '../files/file-fault.ts'
import { amountOf, type DecimalPoint, numberOf } from './number-text.ts'

/** A number followed by letters, or preceded by three capitals: `12kg`, `3.5 km/h`, `EUR 12`. */
const behind = /^[-+−]?[.,]?\d(?:[\d.,'’\s]*\d)?(\s*)([\p{L}°][\p{L}°²³/]{0,11}[23.]?)$/u
const before = /^([A-Z]{3})\s*[-+−]?\d[\d.,'’\s]*$/
/** Endings of ordinals and of codes such as seat `12A`. */
const codeEnding = /^(?:st|nd|rd|th|[a-fA-F]\d?)$/
const currencies = new Set(Intl.supportedValuesOf('currency'))
/** A column with more distinct units than this contains codes or addresses. */
const mostUnits = 3

/** The unit or currency code of a number such as `12kg` or `EUR 12`; undefined for all other texts. */
export function unitOf(text: string): string | undefined {
  const [, code] = before.exec(text) ?? []
  if (code !== undefined) return currencies.has(code) ? code : undefined
  const [, blank, unit] = behind.exec(text) ?? []
  return blank === '' && codeEnding.test(unit) ? undefined : unit
}

/** With fewer different values, such as `4G` and `5G`, a column is rather one of categories. */
const fewestMeasures = 10

/** `day` and `days` are one unit. */
const singular = (unit: string): string => unit.replace(/(?<=\p{L}{3})s$/u, '')

/** The units of some texts, if all are numbers with one of a few units. */
export function unitsOf(texts: readonly string[]): string[] | undefined {
  const distinct = [...new Set(texts)]
  const units = distinct.map(unitOf)
  if (distinct.length < fewestMeasures || units.includes(undefined)) return undefined
  const found = [...new Set(units.map((unit) => singular(unit!)))]
  return found.length <= mostUnits ? found : undefined
}

/** The number in a text that has this unit or currency sign, or none. NaN for another one. */
export function measureOf(text: string, unit: string, point: DecimalPoint): number {
  const own = unitOf(text)
  if (own !== undefined) return singular(own) === unit ? numberOf(text.replace(own, '').trim(), point) : Number.NaN
  return (text.match(/[\p{Sc}%]/gu) ?? []).every((sign) => sign === unit) ? amountOf(text, point) : Number.NaN
}

/** Advice for a column in which most fields are numbers with a unit, but which is not read as numbers. */
export function unitNote(texts: readonly string[], readAs: 'categories' | 'classes'): string | undefined {
  const examples = texts.filter((text) => unitOf(text) !== undefined)
  const units = [...new Set(examples.map(unitOf))]
  if (examples.length * 2 <= texts.length || units.length > mostUnits) return undefined
  const fix = units.length === 1 ? `remove '${units[0]}'` : `convert ${units.join(' and ')} to one unit, and remove it`
  return `has numbers with a unit, such as ${excerpt(examples[0])}, which are read as ${readAs}. To have them read as numbers, ${fix} from the fields`
}
