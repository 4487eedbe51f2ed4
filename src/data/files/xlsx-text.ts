/**
 * A sheet of an Excel workbook as separated text, which is read like any other.
 * @see ECMA-376, Office Open XML File Formats, part 1, chapter 18
 * @packageDocumentation
 */
import { textOfDays } from '../day-count.ts'

/** The text of a sheet, and the names of the others. */
export interface SheetText {
  readonly name: string
  readonly text: string
  readonly others: readonly string[]
}

type Find = (name: string) => string | undefined
/** How a format shows a number: as a date, as a time without a date, or as a percent. */
type Shown = 'date' | 'time' | 'percent' | undefined

const patterns = new Map<string, RegExp>()

function pattern(source: string, flags: string): RegExp {
  const known = patterns.get(source) ?? new RegExp(source, flags)
  patterns.set(source, known)
  return known
}

/** Matches of an element: its attributes, and its content. Programs may put a prefix before all names. */
const elements = (xml: string, name: string): RegExpExecArray[] => [
  ...xml.matchAll(pattern(`<(?:\\w+:)?${name}\\b([^>]*?)(?:/>|>([\\s\\S]*?)</(?:\\w+:)?${name}>)`, 'g')),
]

function attribute(attributes: string, name: string): string | undefined {
  const found = pattern(`(?:^|\\s)${name}="([^"]*)"`, '').exec(attributes)?.[1]
  return found === undefined ? undefined : plain(found)
}

const entities: Readonly<Record<string, string>> = { lt: '<', gt: '>', amp: '&', quot: '"', apos: "'" }

/** Text without the escapes of XML, and those of Excel for control characters. */
function plain(text: string): string {
  if (!text.includes('&') && !text.includes('_x')) return text
  return text
    .replaceAll(/&(?:#x([\da-f]+)|#(\d+)|(\w+));/gi, (all, hex?: string, digits?: string, name?: string) =>
      name === undefined ? String.fromCodePoint(hex === undefined ? Number(digits) : Number.parseInt(hex, 16)) : (entities[name] ?? all),
    )
    .replaceAll(/_x([\dA-F]{4})_/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)))
}

/** The text in an element. Readings of Japanese words are left out. */
function textIn(xml: string): string {
  const shown = xml.replaceAll(/<(\w+:)?rPh\b[\s\S]*?<\/(\w+:)?rPh>/g, '')
  return elements(shown, 't')
    .map(([, , text = '']) => plain(text))
    .join('')
}

/** Numbers of the formats that every workbook has. */
const builtIn = (id: number): Shown =>
  (id >= 14 && id <= 17) || id === 22 || (id >= 27 && id <= 36) || (id >= 50 && id <= 58)
    ? 'date'
    : (id >= 18 && id <= 21) || (id >= 45 && id <= 47)
      ? 'time'
      : id === 9 || id === 10
        ? 'percent'
        : undefined

/** By style of a cell, what its format shows. */
function formatsIn(styles = ''): readonly Shown[] {
  const codes = new Map(
    elements(styles, 'numFmt').map(([, attributes = '']) => [attribute(attributes, 'numFmtId'), attribute(attributes, 'formatCode') ?? '']),
  )
  const shownBy = (id: string | undefined): Shown => {
    const code = codes.get(id)
    if (code === undefined) return builtIn(Number(id))
    // Removes texts, escapes and brackets, except for the hours, minutes and seconds of a duration.
    const letters = code.replaceAll(/"[^"]*"|\\.|[_*].|\[(?!h+\]|m+\]|s+\])[^\]]*\]|general/gi, '').split(';')[0]
    if (/[dy]/i.test(letters) || (/m/i.test(letters) && !/[hs]/i.test(letters))) return 'date'
    if (/[hs]/i.test(letters)) return 'time'
    return letters.includes('%') ? 'percent' : undefined
  }
  return elements(elements(styles, 'cellXfs')[0]?.[2] ?? '', 'xf').map(([, attributes = '']) => shownBy(attribute(attributes, 'numFmtId')))
}

/**
 * The first sheet of a workbook that is not hidden and has a table: two columns and two rows at least.
 * @param find - A file of the archive by its name
 * @throws {Error} when there is none, or its formulas have no results
 */
export function sheetText(find: Find): SheetText {
  const workbook = find('xl/workbook.xml') ?? ''
  const targets = new Map(
    elements(find('xl/_rels/workbook.xml.rels') ?? '', 'Relationship').map(([, attributes = '']) => [
      attribute(attributes, 'Id'),
      `xl/${attribute(attributes, 'Target') ?? ''}`.replace(/^xl\/(\/|\.\/)/, (_, start: string) => (start === '/' ? '' : 'xl/')),
    ]),
  )
  const sheets = elements(workbook, 'sheet')
    .filter(([, attributes = '']) => !/hidden/i.test(attribute(attributes, 'state') ?? ''))
    .map(([, attributes = '']) => ({
      name: attribute(attributes, 'name') ?? '',
      xml: find(targets.get(attribute(attributes, '\\w+:id')) ?? '') ?? '',
    }))
    .filter(({ xml }) => /<(\w+:)?c\b/.test(xml))
  const is1904 = /^(1|true)$/.test(attribute(elements(workbook, 'workbookPr')[0]?.[1] ?? '', 'date1904') ?? '')
  const texts = elements(find('xl/sharedStrings.xml') ?? '', 'si').map(([, , text = '']) => textIn(text))
  const formats = formatsIn(find('xl/styles.xml'))
  for (const { name, xml } of sheets) {
    const text = tableIn(xml, texts, formats, is1904)
    if (text !== undefined) return { name, text, others: sheets.map((sheet) => sheet.name).filter((other) => other !== name) }
  }
  throw new Error('a workbook without a table')
}

/** The rows of a sheet as separated text; undefined where there are no two rows and columns. */
function tableIn(xml: string, texts: readonly string[], formats: readonly Shown[], is1904: boolean): string | undefined {
  const rows: string[][] = []
  let row: string[] = []
  let [least, most, filled, last] = [Number.POSITIVE_INFINITY, 0, 0, 0]
  const parts = /<(?:\w+:)?(?:(row)\b(?=([^>]*))|c\b([^>]*?)(?:\/>|>([\s\S]*?)<\/(?:\w+:)?c>))/g
  for (let part = parts.exec(xml); part; part = parts.exec(xml)) {
    const [, isRow, ofRow = '', attributes = '', content = ''] = part
    if (isRow) {
      // Lines of the text are rows of the sheet.
      const number = Number(attribute(ofRow, 'r') ?? rows.length + 1)
      while (rows.length < number) rows.push([])
      row = rows.at(-1)!
      continue
    }
    const column = columnOf(attribute(attributes, 'r')) ?? row.length
    const text = cellText(attributes, content, texts, formats, is1904)
    if (text === '') continue
    while (row.length < column) row.push('')
    row[column] = text
    least = Math.min(least, column)
    most = Math.max(most, column)
    filled++
    last = rows.length
  }
  const present = rows.slice(0, last)
  if (most <= least || present.filter((cells) => cells.length > 0).length < 2) return undefined
  const width = most + 1 - least
  if (last * width > 1000 * filled) throw new Error('cells that lie far apart')
  // A table may begin anywhere.
  return present
    .map((cells) => (cells.length === 0 ? '' : Array.from({ length: width }, (_, i) => cells[least + i] ?? '').join(',')))
    .join('\n')
}

/** `B3` is column 1. */
function columnOf(place: string | undefined): number | undefined {
  const letters = /^[A-Z]+/.exec(place ?? '')?.[0]
  return letters === undefined ? undefined : [...letters].reduce((number, letter) => 26 * number + letter.charCodeAt(0) - 64, 0) - 1
}

/** A cell as a field of separated text. */
function cellText(attributes: string, content: string, texts: readonly string[], formats: readonly Shown[], is1904: boolean): string {
  const type = attribute(attributes, 't') ?? 'n'
  const value = elements(content, 'v')[0]?.[2]
  if (value === undefined && type !== 'inlineStr') {
    if (!/<(\w+:)?f\b/.test(content)) return ''
    throw new Error(`a formula without its result in ${attribute(attributes, 'r')}`)
  }
  if (type === 'e') return ''
  if (type === 'b') return value === '1' ? 'true' : 'false'
  if (type !== 'n') return quoted(type === 's' ? texts[Number(value)] : type === 'inlineStr' ? textIn(content) : plain(value))
  const shown = formats[Number(attribute(attributes, 's') ?? 0)]
  if (!shown || value === '') return value
  if (shown === 'percent') return percents.format(Number(value))
  // Excel counts a 29th of February in 1900.
  const [serial, first] = [Number(value), is1904 ? 24_107 : Number(value) < 60 ? 25_568 : 25_569]
  const isTime = shown === 'time'
  return textOfDays(Math.round((serial - (isTime ? 0 : first)) * 86_400_000) / 86_400_000, isTime)
}

/** Writes 0.28 as `28%`, with all digits of the number. */
const percents = new Intl.NumberFormat('en', { style: 'percent', useGrouping: false, maximumSignificantDigits: 17 })

const quoted = (text: string): string => (text === '' ? '' : `"${text.replaceAll('"', '""')}"`)
