import { excerpt } from '../files/file-fault.ts'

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

/**
 * Advice for a column in which most fields are numbers with a unit. The reader does not remove units, because a model that was trained on `12kg` would
 * then read `500g` as 500.
 */
export function unitNote(texts: readonly string[], readAs: 'categories' | 'classes'): string | undefined {
  const examples = texts.filter((text) => unitOf(text) !== undefined)
  const units = [...new Set(examples.map(unitOf))]
  if (examples.length * 2 <= texts.length || units.length > mostUnits) return undefined
  const fix = units.length === 1 ? `remove '${units[0]}'` : `convert ${units.join(' and ')} to one unit, and remove it`
  return `has numbers with a unit, such as ${excerpt(examples[0])}, which are read as ${readAs}. To have them read as numbers, ${fix} from the fields`
}
