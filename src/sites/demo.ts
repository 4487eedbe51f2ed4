/** A whole group on one machine: a real broker, and one process for each site, which reads only its own file. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeExitNow } from '../base/before-exit.ts'
import { ConfigError } from '../base/errors.ts'
import { replaceFile } from '../base/files/replace-file.ts'
import { groupBy } from '../base/group-by.ts'
import { didYouMean } from '../base/nearest-name.ts'
import { listed, shownText } from '../base/text/fault-text.ts'
import { formatCount } from '../base/text/format.ts'
import { upTo } from '../base/up-to.ts'
import { CsvCells } from '../data/cell-text.ts'
import type { Column, Table } from '../data/preprocessing/table.ts'
import { formGroup, type LocalGroup, type SiteProcesses, startSites } from './local-group.ts'
import { usualColumns } from './site/join-group.ts'
import { frequent, readTable } from './site/own-table.ts'
import { completeRules, type GivenRules } from './site/rules.ts'
import { most } from './shared/fields.ts'

const mostDemoSites = 50
const { leastRows, leastCount } = completeRules({ tables: {} })

export interface DemoOptions {
  readonly file: string
  /** The name of the table. */
  readonly name: string
  /** The column whose values are the sites. */
  readonly by: string
  /** Options of the reader. */
  readonly read: object
  /** Whether the rules get the ranges that differential privacy needs. */
  readonly isPrivate: boolean
  readonly target: string | undefined
  /** The path of the command line. */
  readonly program: string
  readonly signal: AbortSignal
  note(text: string): void
}

/** A running group. Disposing of it ends the sites, and removes their folders. */
export interface Demo extends LocalGroup, SiteProcesses {
  /** The name under which the sites offer their rows. */
  readonly table: string
}

export async function startDemo(options: DemoOptions): Promise<Demo> {
  const { file, read, signal, note } = options
  const table = nameFrom(options.name)
  const whole = await readTable(file, read)
  const { columns, sites } = divide(whole, options)
  const offered = tableRules(columns, usualColumns(whole, note), options)
  const root = mkdtempSync(join(tmpdir(), 'tutti-group-'))
  let running: SiteProcesses | undefined
  const remove = (): void => {
    running?.[Symbol.dispose]()
    rmSync(root, { recursive: true, force: true, maxRetries: 3 })
  }
  const forget = beforeExitNow(remove)
  const close = (): void => {
    forget()
    remove()
  }
  try {
    const rules = sites.map(({ name, rows }, at): [string, GivenRules] => {
      const own = join(root, `site-${at}`, `${table}.csv`)
      replaceFile(own, Buffer.from(csvOf(columns, rows)))
      return [name, { tables: { [table]: { file: own, ...offered } }, approve: false, leastSites: 2 }]
    })
    const group = await formGroup(root, new Map(rules), signal)
    running = startSites(group, options.program)
    note(shownText(`started ${sites.length} sites: ${listed(sites.map(({ name, rows }) => `${name} (${formatCount(rows.length)} rows)`))}`))
    return { ...group, ...running, table, [Symbol.dispose]: close }
  } catch (error) {
    close()
    throw error
  }
}

/** Divides the rows by the values of one column, which is then left out. */
function divide(whole: Table, { by, note }: DemoOptions): { columns: Column[]; sites: { name: string; rows: number[] }[] } {
  const all = whole.columns.map((column, at) => ({ ...column, values: whole.read(at, 0, whole.rows) }))
  const names = all.map(({ name }) => name)
  const divider = all.find(({ name }) => name === by)
  if (!divider)
    throw new ConfigError(shownText(`--by: unknown column '${by}'${didYouMean(by, names) || ` — expected one of ${listed(names)}`}`))
  const parts = groupBy(upTo(whole.rows), (row) => divider.values[row])
  const large = parts.filter((rows) => rows.length >= leastRows)
  if (large.length < 2 || large.length > mostDemoSites)
    throw new ConfigError(
      shownText(
        `--by: ${by} has ${large.length} values with at least ${leastRows} rows — expected 2 to ${mostDemoSites} (choose another column)`,
      ),
    )
  const leftOut = whole.rows - large.reduce((sum, rows) => sum + rows.length, 0)
  if (leftOut > 0)
    note(shownText(`${formatCount(leftOut)} rows are left out, because a site needs ${leastRows} rows, and their ${by} has fewer`))
  const texts = large.map(([row]) => nameFrom(cellOf(divider, row)))
  const sites = large.map((rows, at) => ({ name: texts.indexOf(texts[at]!) === at ? texts[at]! : `${texts[at]}.${at + 1}`, rows }))
  return { columns: all.filter((column) => column !== divider), sites: sites.sort((a, b) => (a.name < b.name ? -1 : 1)) }
}

/** A valid name of a site or a table. */
const nameFrom = (text: string): string =>
  text
    .replaceAll(/[^\p{L}\p{N}]+/gu, '-')
    .replace(/^-|-$/g, '')
    .slice(0, 32) || 'none'

function cellOf({ values, words, date }: Column, row: number): string {
  const value = values[row]!
  if (Number.isNaN(value)) return ''
  return words?.[value] ?? (date ? new Date(Math.round(value * 86_400_000)).toISOString() : String(value))
}

function csvOf(columns: readonly Column[], rows: readonly number[]): string {
  const { text } = new CsvCells({ exact: true })
  const lines = [columns.map(({ name }) => name), ...rows.map((row) => columns.map((column) => cellOf(column, row)))]
  return `${lines.map((cells) => cells.map(text).join()).join('\n')}\n`
}

/** The types of the whole file apply to every part of it. Real owners would write the ranges from what they know, not from their rows. */
function tableRules(
  all: readonly Column[],
  offered: readonly string[],
  { isPrivate, target }: DemoOptions,
): Omit<GivenRules['tables'][string], 'file'> {
  const columns = all.filter(({ name }) => offered.includes(name) || name === target)
  const rangeOf = ({ name, words, values }: Column): [string, string[] | [number, number]] => {
    const distinct = [...new Set(values)].filter(Number.isFinite).sort((a, b) => a - b)
    if (words || (name === target && distinct.length <= 20))
      return [name, frequent(values, (value) => words?.[value] ?? String(value), leastCount, most.categories)]
    const [low = 0] = distinct
    return [name, [low, Math.max(distinct.at(-1) ?? 0, low + 1e-6)]]
  }
  return {
    columns: columns.map(({ name }) => name),
    read: { header: true, categorical: all.filter(({ words }) => words).map(({ name }) => name) },
    ranges: isPrivate ? Object.fromEntries(columns.map(rangeOf)) : {},
  }
}
