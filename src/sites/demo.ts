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
import { textOfDays } from '../data/dates/day-count.ts'
import { isDated } from '../data/preprocessing/cell-formats.ts'
import type { Column, Table } from '../data/preprocessing/table.ts'
import { needsExactText } from '../workflows/predict/column-needs.ts'
import { formGroup, type LocalGroup, type SiteProcesses, startSites } from './local-group.ts'
import { frequentWords } from './site/frequent-words.ts'
import { usualSplit } from './site/split-rule.ts'
import { columnAt, readTable, usualReading } from './site/read-table.ts'
import { completeRules, type GivenRules } from './site/rules.ts'
import { cellOf, csvOf } from './site/table-csv.ts'
import { usualColumns, usualPerson } from './site/usual-columns.ts'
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
  const whole = await readTable({ file, read: { ...usualReading, ...read } }, signal)
  const { columns, sites } = divide(whole, options)
  const features = columns.filter(({ name }) => name !== options.target)
  const judged: Table = { ...whole, columns: features, read: (at, start, end) => features[at]!.values.subarray(start, end) }
  const parts = sites.map(({ rows }) => rows)
  const usual = tableRules(columns, usualColumns(judged, note), options)
  const person = usualPerson(judged, parts, leastRows, note)
  const withTarget = [...features, ...columns.filter(({ name }) => name === options.target)]
  const offered = { ...usual, ...person, ...(person.person === undefined && usualSplit(withTarget, note)) }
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
  const all = whole.columns.map((_, at) => columnAt(whole, at))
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

/** The types of the whole file apply to every part of it. Real owners would write the ranges from what they know, not from their rows. */
function tableRules(
  all: readonly Column[],
  offered: readonly string[],
  { isPrivate, target }: DemoOptions,
): Omit<GivenRules['tables'][string], 'file'> {
  const columns = all.filter(({ name }) => offered.includes(name) || name === target)
  const rangeOf = (column: Column): [string, string[] | [number, number]] => {
    const { name, words, values } = column
    const distinct = [...new Set(values)].filter(Number.isFinite).sort((a, b) => a - b)
    if (words || (name === target && distinct.length <= 20)) return [name, frequentWords(column, leastCount, most.categories)]
    const [low = 0] = distinct
    const high = Math.max(distinct.at(-1) ?? 0, low + 1e-6)
    return [name, isDated(column) ? [textOfDays(low, false), textOfDays(high, false)] : [low, high]]
  }
  return {
    columns: columns.map(({ name }) => name),
    read: {
      header: true,
      categorical: all.filter(({ words }) => words).map(({ name }) => name),
      keys: all.filter(needsExactText).map(({ name }) => name),
    },
    ranges: isPrivate ? Object.fromEntries(columns.map(rangeOf)) : {},
  }
}
