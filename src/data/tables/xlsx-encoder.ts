/**
 * The library write-excel-file 4.1 does not suit: it keeps all rows in memory, takes twice as long, and adds 12 MB to an installation.
 * @see ECMA-376, Office Open XML File Formats, part 1, chapter 18
 */
import { Zip, ZipDeflate } from 'fflate'
import { ConfigError } from '../../base/errors.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { type Column, isNumeric, millisOf, type Row, textOf } from './columns.ts'

/** Excel's limits for a sheet and for a cell. */
const [sheetRows, mostColumns, mostLetters] = [2 ** 20, 2 ** 14, 32_767]
/** A member of a zip archive must stay below 4 GiB. */
const sheetBytes = 2 ** 31
/**
 * Bit 3 of a member's flags. fflate sets it only in the local header, but strict readers need it in the central directory, too. fflate
 * writes the property `flag` to both, from bit 1 on.
 */
const sizesFollow = 8

const schemas = 'http://schemas.openxmlformats.org'
const main = `xmlns="${schemas}/spreadsheetml/2006/main"`
const relations = `${schemas}/officeDocument/2006/relationships`

/** Style 1 shows a date, style 2 a date with its time, and style 3 all digits of an integer. */
const styles = `<styleSheet ${main}><fonts><font><sz val="11"/><name val="Calibri"/></font></fonts>
<fills><fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills>
<borders><border/></borders><cellStyleXfs><xf/></cellStyleXfs>
<cellXfs>${[0, 14, 22, 1].map((id) => `<xf numFmtId="${id}" xfId="0" applyNumberFormat="1"/>`).join('')}</cellXfs>
<cellStyles><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles></styleSheet>`

/** Writes a workbook row by row. Rows and texts beyond Excel's limits go to further sheets. @throws {ConfigError} for too many columns */
export function xlsxEncoder(columns: readonly Column[], mostRows = sheetRows) {
  if (columns.length > mostColumns)
    throw new ConfigError(faultText('Excel: too many columns', `at most ${mostColumns}`, columns.length, 'write .parquet or .csv'))
  const pieces: Uint8Array[] = []
  const zip = new Zip((error, piece) => {
    if (error) throw error
    pieces.push(piece)
  })
  const longTexts: Row[] = []
  const names = columns.map(({ name }) => name)
  let member: ZipDeflate
  let [xml, sheets, rows, bytes] = ['', 0, 0, 0]

  function startMember(name: string, start: string): void {
    member = Object.assign(new ZipDeflate(name, { level: 2 }), { flag: sizesFollow >> 1 })
    zip.add(member)
    xml = `<?xml version="1.0" encoding="UTF-8"?>${start}`
  }
  function flush(end?: string): void {
    const piece = Buffer.from(xml + (end ?? ''))
    member.push(piece, end !== undefined)
    bytes += piece.length
    xml = ''
  }
  function startSheet(header: Row): void {
    if (sheets > 0) flush('</sheetData></worksheet>')
    // Excel shows ### for a date in a column of the usual width.
    const widths = `<cols><col min="1" max="${header.length}" width="17" customWidth="1"/></cols>`
    startMember(`xl/worksheets/sheet${++sheets}.xml`, `<worksheet ${main}>${widths}<sheetData>`)
    rows = bytes = 0
    addRow(header, [])
  }
  function addRow(row: Row, types: readonly Column[]): void {
    xml += `<row r="${++rows}">`
    for (const [at, cell] of row.entries()) {
      if (cell === null || cell === undefined || Number.isNaN(cell)) continue
      const place = lettersOf(at) + rows
      xml += `<c r="${place}"${valueXml(cell, types[at]?.type) ?? textXml(fitted(textOf(cell), place))}</c>`
    }
    xml += '</row>'
    if (xml.length > 2 ** 20) flush()
  }
  function fitted(text: string, place: string): string {
    if (text.length <= mostLetters) return text
    const parts = text.match(new RegExp(`.{1,${mostLetters - 1}}[\\uDC00-\\uDFFF]?`, 'gs'))!
    longTexts.push([`Sheet${sheets}!${place}`, ...parts])
    return parts[0]
  }

  startSheet(names)
  return {
    add(block: readonly Row[]): Uint8Array {
      for (const row of block) {
        if (rows === mostRows || bytes > sheetBytes) startSheet(names)
        addRow(row, columns)
      }
      return Buffer.concat(pieces.splice(0))
    },
    end(note: (text: string) => void): Uint8Array {
      if (sheets > 1)
        note(`the rows do not fit on one Excel sheet, so they are on ${sheets} sheets (for one table, write .parquet or .csv)`)
      if (longTexts.length > 0) {
        startSheet(['cell', 'text'])
        for (const row of longTexts) addRow(row, [])
        note(`texts above Excel's limit of 32,767 characters are cut; Sheet${sheets} has each whole text, in several cells`)
      }
      flush('</sheetData></worksheet>')
      for (const [name, content] of Object.entries(indexFiles(sheets))) {
        startMember(name, content)
        flush('')
      }
      zip.end()
      return Buffer.concat(pieces)
    },
  }
}

/** Column 0 is A, and column 26 is AA. */
const lettersOf = (at: number): string => (at < 26 ? '' : lettersOf(Math.floor(at / 26) - 1)) + String.fromCharCode(65 + (at % 26))

/** Returns undefined for a text, and for a value that Excel would change: one with more than 15 exact digits, or a very early date. */
function valueXml(cell: unknown, type: Column['type']): string | undefined {
  if (typeof cell === 'boolean') return ` t="b"><v>${Number(cell)}</v>`
  const text = textOf(cell)
  if (type === 'date' || type === 'timestamp' || type === 'instant') {
    const days = millisOf(text) / 86_400_000 + 25_569
    return days >= 61 && /^\d{4}-/.test(text) && !/\.\d{3}0*[1-9]/.test(text) ? ` s="${type === 'date' ? 1 : 2}"><v>${days}</v>` : undefined
  }
  if (!(typeof cell === 'number' || typeof cell === 'bigint' || isNumeric(type)) || !Number.isFinite(Number(cell))) return undefined
  const isExact = type === 'integer' || typeof cell !== 'number'
  if (isExact && text.replace(/(\.\d*?)0+$/, '$1').replace(/\D/g, '').length > 15) return undefined
  return `${type === 'integer' ? ' s="3"' : ''}><v>${text}</v>`
}

/** Excel never runs an inline string as a formula. It has its own escapes for the characters that XML forbids. */
function textXml(text: string): string {
  const escaped = text
    .replace(/_(?=x[\dA-Fa-f]{4}_)|[^\t\n\r -\uFFFD]/g, (letter) => `_x${letter.charCodeAt(0).toString(16).padStart(4, '0')}_`)
    .replace(/[&<>\r]/g, (letter) => `&#${letter.charCodeAt(0)};`)
  return ` t="inlineStr"><is><t xml:space="preserve">${escaped}</t></is>`
}

/** The files of a workbook besides its sheets. */
function indexFiles(sheets: number): Record<string, string> {
  const each = (xmlOf: (n: number) => string): string => Array.from({ length: sheets }, (_, at) => xmlOf(at + 1)).join('')
  const link = (id: number, type: string, file: string) => `<Relationship Id="rId${id}" Type="${relations}/${type}" Target="${file}.xml"/>`
  const links = (xml: string) => `<Relationships xmlns="${schemas}/package/2006/relationships">${xml}</Relationships>`
  const mime = 'ContentType="application/vnd.openxmlformats'
  const part = (file: string, type: string) => `<Override PartName="/xl/${file}.xml" ${mime}-officedocument.spreadsheetml.${type}+xml"/>`
  return {
    '[Content_Types].xml': `<Types xmlns="${schemas}/package/2006/content-types"><Default Extension="rels" ${mime}-package.relationships+xml"/>
      ${part('workbook', 'sheet.main')}${part('styles', 'styles')}${each((n) => part(`worksheets/sheet${n}`, 'worksheet'))}</Types>`,
    '_rels/.rels': links(link(1, 'officeDocument', 'xl/workbook')),
    'xl/_rels/workbook.xml.rels': links(each((n) => link(n, 'worksheet', `worksheets/sheet${n}`)) + link(sheets + 1, 'styles', 'styles')),
    'xl/workbook.xml': `<workbook ${main} xmlns:r="${relations}">
      <sheets>${each((n) => `<sheet name="Sheet${n}" sheetId="${n}" r:id="rId${n}"/>`)}</sheets></workbook>`,
    'xl/styles.xml': styles,
  }
}
