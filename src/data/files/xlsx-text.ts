/**
 * Converts a sheet of an Excel workbook to CSV text, which the CSV reader then parses.
 * @see ECMA-376, Office Open XML File Formats, part 1, chapter 18
 */
import { ConfigError } from '../../base/errors.ts'
import { faultText, listed } from '../../base/text/fault-text.ts'
import { textOfDays } from '../dates/day-count.ts'
import { mostTextBytes } from './whole-limit.ts'
import { elements, requireEnd, withoutEntities, xmlAttribute } from './xml.ts'

/** A sheet as CSV text, and the names of the other sheets. */
export interface SheetText {
  readonly name: string
  readonly text: string
  /** The CSV fields of a row, from 0. */
  readonly fieldsAt: (row: number) => string[]
  readonly others: readonly string[]
  /** The names of the other sheets whose first row of several cells is the same. */
  twins(): string[]
}

type Find = (name: string) => string | undefined
/** How a cell format displays a number: as a date, as a time without a date, or as a percentage. */
type Shown = 'date' | 'time' | 'percent' | undefined

/** The size of a sheet in Excel. */
const [mostRows, mostColumns] = [2 ** 20, 2 ** 14]
/** Empty cells inside a table take memory, but no room in the file. */
const mostCells = 2 ** 27

const escaped = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;')

/** Decodes Excel's escapes for control characters. */
const withControls = (text: string): string =>
  text.includes('_x') ? text.replaceAll(/_x([\dA-F]{4})_/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16))) : text

const plain = (text: string): string => withControls(withoutEntities(text))

function attribute(attributes: string, name: string): string | undefined {
  const found = xmlAttribute(attributes, name)
  return found === undefined ? undefined : withControls(found)
}

/** The text in an element, without the phonetic guides of Japanese words. */
function textIn(xml: string): string {
  const shown = xml.replaceAll(/<(\w+:)?rPh\b[\s\S]*?(<\/(\w+:)?rPh>|$)/g, '')
  return elements(shown, 't')
    .map(([, , text = '']) => plain(text))
    .join('')
}

/** Classifies Excel's built-in number formats by their id. */
const builtIn = (id: number): Shown =>
  (id >= 14 && id <= 17) || id === 22 || (id >= 27 && id <= 36) || (id >= 50 && id <= 58)
    ? 'date'
    : (id >= 18 && id <= 21) || (id >= 45 && id <= 47)
      ? 'time'
      : id === 9 || id === 10
        ? 'percent'
        : undefined

/** Classifies the number format of each cell style. */
function formatsIn(styles = ''): readonly Shown[] {
  const codes = new Map(
    elements(styles, 'numFmt').map(([, attributes = '']) => [attribute(attributes, 'numFmtId'), attribute(attributes, 'formatCode') ?? '']),
  )
  const shownBy = (id: string | undefined): Shown => {
    const code = codes.get(id)
    if (code === undefined) return builtIn(Number(id))
    // Removes texts, escapes and brackets, except for the hours, minutes and seconds of a duration.
    const letters = code
      .slice(0, 1000)
      .replaceAll(/"[^"]*"|\\.|[_*].|\[(?!h+\]|m+\]|s+\])[^\]]*\]|general/gi, '')
      .split(';')[0]
    if (/[dy]/i.test(letters) || (/m/i.test(letters) && !/[hs]/i.test(letters))) return 'date'
    if (/[hs]/i.test(letters)) return 'time'
    return letters.includes('%') ? 'percent' : undefined
  }
  return elements(elements(styles, 'cellXfs')[0]?.[2] ?? '', 'xf').map(([, attributes = '']) => shownBy(attribute(attributes, 'numFmtId')))
}

/**
 * Returns the wanted sheet, or else the first visible one that has at least two columns and two rows.
 * @param read - Returns a file of the archive by its name
 * @throws {Error} if there is no such sheet, or if its formulas have no stored results
 */
export function sheetText(read: Find, wanted?: string | number): SheetText {
  const find: Find = (name) => read(name)?.replaceAll(/<!\[CDATA\[([\s\S]*?)(?:\]\]>|$)/g, (_, text: string) => escaped(text))
  const workbook = find('xl/workbook.xml') ?? ''
  const targets = new Map(
    elements(find('xl/_rels/workbook.xml.rels') ?? '', 'Relationship').map(([, attributes = '']) => [
      attribute(attributes, 'Id'),
      `xl/${attribute(attributes, 'Target') ?? ''}`.replace(/^xl\/(\/|\.\/)/, (_, start: string) => (start === '/' ? '' : 'xl/')),
    ]),
  )
  const all = elements(workbook, 'sheet').map(([, attributes = '']) => ({
    name: attribute(attributes, 'name') ?? '',
    isHidden: /hidden/i.test(attribute(attributes, 'state') ?? ''),
    file: targets.get(attribute(attributes, '\\w+:id')) ?? '',
  }))
  const visible = all.filter(({ isHidden }) => !isHidden)
  const chosen =
    all.find(({ name }) => typeof wanted === 'string' && name.toLowerCase() === wanted.toLowerCase()) ?? visible[Number(wanted) - 1]
  if (wanted !== undefined && !chosen)
    throw new ConfigError(
      faultText('Excel: unknown sheet', listed(visible.map(({ name }) => name)), wanted, 'give its name, or its number from 1'),
    )
  const sheets = (chosen ? [chosen] : visible)
    .map(({ name, file }) => ({ name, xml: find(file) ?? '' }))
    .filter(({ xml }) => /<(\w+:)?c\b/.test(xml))
  const is1904 = /^(1|true)$/.test(attribute(elements(workbook, 'workbookPr')[0]?.[1] ?? '', 'date1904') ?? '')
  const texts = elements(find('xl/sharedStrings.xml') ?? '', 'si').map(([, , text = '']) => textIn(text))
  const formats = formatsIn(find('xl/styles.xml'))
  for (const { name, xml } of sheets) {
    const table = tableIn(xml, texts, formats, is1904)
    if (!table) continue
    const others = sheets.filter((other) => other.name !== name)
    const headOf = (sheet: string): string | undefined => tableIn(firstRowsOf(sheet), texts, formats, is1904)?.head
    const twins = (): string[] => others.flatMap((other) => (headOf(other.xml) === table.head ? [other.name] : []))
    return { name, ...table, others: others.map((other) => other.name), twins }
  }
  throw new Error(`${chosen ? `the sheet ${chosen.name}` : 'a workbook'} without a table`)
}

const firstRowsOf = (xml: string): string =>
  xml.slice(
    0,
    xml
      .matchAll(/<\/(?:\w+:)?row>/g)
      .drop(20)
      .next().value?.index,
  )

/** Converts a sheet to CSV text. Returns undefined if it has fewer than two rows or two columns. */
function tableIn(xml: string, texts: readonly string[], formats: readonly Shown[], is1904: boolean) {
  const rows: string[][] = []
  let row: string[] = []
  let [least, most, filled, last] = [Number.POSITIVE_INFINITY, 0, 0, 0]
  let length = 0
  const parts = /<(?:\w+:)?(?:(row)\b(?=([^<>]*))|c\b([^<>]*?)(?:\/>|>([\s\S]*?)(?:<\/(?:\w+:)?c>|($))))/g
  for (let part = parts.exec(xml); part; part = parts.exec(xml)) {
    const [, isRow, ofRow = '', attributes = '', content = '', endOfText] = part
    requireEnd(endOfText)
    if (isRow) {
      // Empty rows are kept, so that line numbers equal the row numbers of the sheet.
      const number = Number(attribute(ofRow, 'r') ?? rows.length + 1)
      if (!(number >= 1 && number <= Math.max(mostRows, rows.length + 1))) throw new Error(`the row number ${number}`)
      while (rows.length < number) rows.push([])
      row = rows.at(-1)!
      continue
    }
    const column = columnOf(attribute(attributes, 'r')) ?? row.length
    const text = cellText(attributes, content, texts, formats, is1904)
    if (text === '') continue
    if (column > Math.max(mostColumns, row.length)) throw new Error(`the column number ${column + 1}`)
    length += text.length
    if (length > mostTextBytes) throw new Error('more than 512 MiB of text')
    row[column] = text
    least = Math.min(least, column)
    most = Math.max(most, column)
    filled++
    last = rows.length
  }
  const present = rows.slice(0, last)
  if (most <= least || present.filter((cells) => cells.length > 0).length < 2) return undefined
  const width = most + 1 - least
  if (last * width > Math.min(1000 * filled, mostCells)) throw new Error('a few cells that are very far apart')
  // The table may start in any column, so empty columns on the left are dropped.
  const fieldsAt = (at: number): string[] => Array.from({ length: width }, (_, i) => present[at][least + i] ?? '')
  const head = present
    .values()
    .map((cells) => cells.filter(Boolean))
    .find(({ length }) => length > 1)
    ?.join()
  return { fieldsAt, head, text: present.map((cells, at) => (cells.length === 0 ? '' : fieldsAt(at).join(','))).join('\n') }
}

/** `B3` is column 1. */
function columnOf(place: string | undefined): number | undefined {
  const letters = /^[A-Z]+/.exec(place ?? '')?.[0]
  return letters === undefined ? undefined : [...letters].reduce((number, letter) => 26 * number + letter.charCodeAt(0) - 64, 0) - 1
}

/** Converts a cell to a CSV field. */
function cellText(attributes: string, content: string, texts: readonly string[], formats: readonly Shown[], is1904: boolean): string {
  const type = attribute(attributes, 't') ?? 'n'
  const value = elements(content, 'v')[0]?.[2]
  if (value === undefined && type !== 'inlineStr') {
    if (!/<(\w+:)?f\b/.test(content)) return ''
    throw new Error(`a formula without its result in ${attribute(attributes, 'r')}`)
  }
  if (type === 'e' || (value === '' && type !== 'inlineStr')) return ''
  if (type === 'b') return value === '1' ? 'true' : 'false'
  if (type === 's' && texts[Number(value)] === undefined) throw new Error(`a text that is missing in ${attribute(attributes, 'r')}`)
  if (type !== 'n') return quoted(type === 's' ? texts[Number(value)] : type === 'inlineStr' ? textIn(content) : plain(value))
  const shown = formats[Number(attribute(attributes, 's') ?? 0)]
  if (!shown) return value
  if (shown === 'percent') return percentText(Number(value))
  // Excel wrongly treats 1900 as a leap year.
  const [serial, first] = [Number(value), is1904 ? 24_107 : Number(value) >= 0 && Number(value) < 60 ? 25_568 : 25_569]
  const isTime = shown === 'time'
  return textOfDays(Math.round((serial - (isTime ? 0 : first)) * 86_400_000) / 86_400_000, isTime)
}

/** The format is created on first use, because loading the locale would slow the import of the package. */
let percents: Intl.NumberFormat | undefined

/** Writes 0.28 as `28%`, with all digits of the number. */
function percentText(value: number): string {
  percents ??= new Intl.NumberFormat('en', { style: 'percent', useGrouping: false, maximumSignificantDigits: 17 })
  return percents.format(value)
}

const quoted = (text: string): string => (text === '' ? '' : `"${text.replaceAll('"', '""')}"`)
