import { DataError, errorFromJSON, TuttiError } from '../../base/errors.ts'
import type { Dataset } from '../dataset.ts'
import { faultText, listed, shownText } from '../../base/text/fault-text.ts'
import { readAll } from '../files/byte-stream.ts'
import { asFileFault } from '../files/file-fault.ts'
import { type SheetText, sheetText } from '../files/xlsx-text.ts'
import { mostTextBytes } from '../files/whole-limit.ts'
import { zipEntries } from '../files/zip-entries.ts'
import { changeDataset } from '../make-dataset.ts'
import type { ReadContext } from '../read-context.ts'
import { readTable } from './csv.ts'
import { type CsvOptions, csvOptions } from './csv-options.ts'
import type { Reader } from './reader.ts'
import { column } from './table-options.ts'

/** Options for reading an Excel workbook. */
export type XlsxOptions = Omit<CsvOptions, 'delimiter' | 'decimal' | 'encoding'> & {
  /** The name of a sheet, or its number from 1 (default: the first visible sheet with a table). */
  readonly sheet?: string | number
}

const { delimiter: _, decimal: __, encoding: ___, ...xlsxOptions } = csvOptions

/** Reads one sheet of an Excel workbook as if it had been saved as CSV, but with all digits of its numbers. */
export const xlsx: Reader<XlsxOptions> = {
  id: 'xlsx',
  title: 'Excel workbooks (.xlsx), one sheet',
  extensions: ['.xlsx', '.xlsm'],
  options: { ...xlsxOptions, sheet: { ...column, expected: 'the name or the number of a sheet' } },
  detect(head) {
    const start = Buffer.from(head.subarray(0, 64)).toString('latin1')
    return start.startsWith('PK') && /^(\[Content_Types\]\.xml|_rels\/|docProps\/|xl\/)/.test(start.slice(30))
  },
  read: readXlsx,
}

const limit = { mostBytes: mostTextBytes, copies: 4, mend: 'save the sheet as CSV' }

/** Excel ignores the case of the names in a workbook, and accepts backslashes. */
const usualName = (name: string): string => name.toLowerCase().replaceAll('\\', '/')

export async function readSheet(path: string, wanted: XlsxOptions['sheet'], context: ReadContext): Promise<SheetText> {
  const archive = await readAll(path, limit, context)
  let [expected, mend] = ['a complete Excel file (.xlsx)', 'fetch or write the file again, or save the sheet as CSV']
  try {
    const entries = zipEntries(archive, limit, (name) => /^xl\/.*\.(xml|rels)$/.test(usualName(name)))
    if (!entries) throw new Error('a file that is truncated or has a different format')
    const files = new Map(Array.from(entries, ([name, content]) => [usualName(name), content]))
    if (!files.has('xl/workbook.xml')) throw new Error('an archive without xl/workbook.xml')
    ;[expected, mend] = ['a sheet with a table', 'save it again, or save the sheet as CSV']
    return sheetText((name) => {
      const content = files.get(usualName(name))
      return content && new TextDecoder().decode(content)
    }, wanted)
  } catch (error) {
    throw asFileFault(error, { area: 'xlsx', path }, 'the workbook cannot be read', expected, mend)
  }
}

async function readXlsx(path: string, options: XlsxOptions = {}, context: ReadContext = {}): Promise<Dataset> {
  const { name, text, others, twins } = await readSheet(path, options.sheet, context)
  const alike = options.lenient ? [] : twins()
  if (alike.length > 0) {
    const fix = 'choose one with the option sheet, or save each as CSV in one folder'
    throw new DataError(shownText(faultText('Excel: several sheets have the same columns', 'one table', listed([name, ...alike]), fix)))
  }
  const note = shownText(`only the sheet ${name} is read: the option sheet selects ${listed(others)}`)
  const dataset = await readTable(
    path,
    { ...options, delimiter: ',', decimal: '.', encoding: 'utf-8' },
    context,
    undefined,
    Buffer.from(text),
  ).catch((error: unknown) => {
    if (!(error instanceof TuttiError && error.message.startsWith('csv: '))) throw error
    const message = error.message.replace('csv', 'Excel').replace(/ line (?=\d+:)/, ' row ') + (others.length > 0 ? `; ${note}` : '')
    throw errorFromJSON({ code: error.code, message, details: { ...error.details, area: 'Excel' } })
  })
  if (others.length === 0) return dataset
  return changeDataset(dataset, { assumed: [{ kind: 'rows', text: note }, ...(dataset.assumed ?? [])] })
}
