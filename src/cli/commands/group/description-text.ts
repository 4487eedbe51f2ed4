/** The text of `tutti group describe`. */
import { groupBy } from '../../../base/group-by.ts'
import { sumOf } from '../../../base/sums.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import { counted, formatCount, formatShort, joinWords } from '../../../base/text/format.ts'
import { textOfDays } from '../../../data/dates/day-count.ts'
import { warningText } from '../../../estimators/trust/warning.ts'
import type { ColumnStatistics } from '../../../sites/coordinator/column-statistics.ts'
import type { GroupDescription, SiteState, TableDescription } from '../../../sites/coordinator/describe-group.ts'
import { type Column, formatTable, terminalWidth, wrapText } from '../../terminal/table.ts'

const width = (): number => Math.min(80, terminalWidth())
const wrapped = (text: string): string => wrapText(shownText(text), width())
const tableText = <Row>(rows: readonly Row[], columns: readonly Column<Row>[]): string =>
  rows.length > 0 ? formatTable(rows, columns, width()) : ''

/** The JSON document has all categories. */
const shownCategories = 6
const dayMinutes = 24 * 60

export function descriptionText({ group, sites, table }: GroupDescription): string {
  const online = sites.filter((site) => site.online).length
  const advice = online < sites.length ? ' (an owner starts a site with tutti site run)' : ''
  const parts = [
    wrapped(`group ${group}: ${online} of ${counted(sites.length, 'site')} online${advice}`),
    sitesText(sites, table?.rows),
    ...sites.map(({ problem = '' }) => wrapped(problem)),
    ...(table ? tableParts(table) : ['For the statistics of a table, run: tutti group describe TABLE']),
  ]
  return parts.filter(Boolean).join('\n\n')
}

function sitesText(sites: readonly SiteState[], rows: TableDescription['rows']): string {
  const ofRows: Column<SiteState> = { title: 'rows', value: ({ name }) => formatCount(rows?.[name]), align: 'right' }
  return tableText(sites, [
    { title: 'site', value: ({ name }) => name },
    { title: 'state', value: ({ online }) => (online ? 'online' : 'offline') },
    {
      title: 'tables',
      value: ({ tables }) => tables?.map(({ name, columns }) => `${name} (${counted(columns.length, 'column')})`).join(', '),
    },
    {
      title: 'epsilon left',
      value: ({ tables, budget }) => (budget ? `${formatShort(budget.left)} of ${budget.epsilon}` : tables && 'no limit'),
    },
    ...(rows ? [ofRows] : []),
  ])
}

function tableParts({ name, offered, rows, columns, warnings, notes }: TableDescription): string[] {
  const title = `table ${name}${rows ? `: ${counted(sumOf(Object.values(rows)), 'row')}` : ''}`
  const body = columns ? statisticsParts(columns) : [offersText(offered)]
  return [wrapped(title), ...body, ...[...notes, ...warnings.map(warningText)].map(wrapped)]
}

function offersText(offered: TableDescription['offered']): string {
  return tableText(
    groupBy(offered, ({ sites }) => sites.join()),
    [
      { title: 'columns', value: (same) => shownText(same.map(({ name }) => name).join(', ')) },
      { title: 'offered by', value: ([{ sites }]) => joinWords(sites) },
    ],
  )
}

function statisticsParts(columns: readonly ColumnStatistics[]): string[] {
  const right = (title: string, value: Column<ColumnStatistics>['value']): Column<ColumnStatistics> => ({ title, value, align: 'right' })
  const counts: Column<ColumnStatistics>[] = [
    { title: 'column', value: ({ name }) => shownText(name), canBreak: true },
    right('count', ({ count }) => formatCount(count)),
    right('missing', ({ missing }) => formatCount(missing)),
  ]
  const quartiles = ['25 %', 'median', '75 %'].map((title, at) => right(title, (column) => valueText(column, column.quartiles?.[at])))
  const numeric = columns.filter(({ categories }) => !categories)
  const categorical = columns.filter(({ categories }) => categories)
  const legend = [
    numeric.length > 0 && 'Quantiles are approximate.',
    numeric.some(({ mean }) => mean === undefined) && 'A dash replaces a number that would describe only a few rows.',
    categorical.length > 0 && 'Rare categories count as missing.',
  ]
  return [
    tableText(numeric, [...counts, right('mean', (column) => valueText(column, column.mean)), ...quartiles]),
    tableText(categorical, [...counts, { title: 'categories', value: categoriesText, canBreak: true }]),
    wrapped(legend.filter(Boolean).join(' ')),
  ]
}

function valueText({ type }: ColumnStatistics, value: number | undefined): string | undefined {
  if (value === undefined) return undefined
  if (type === 'number') return formatShort(value)
  return type === 'date' ? textOfDays(Math.floor(value), false) : textOfDays(Math.round(value * dayMinutes) / dayMinutes, true).slice(0, 5)
}

function categoriesText({ categories = [] }: ColumnStatistics): string {
  const shown = categories.slice(0, shownCategories).map(({ name, count }) => `${shownText(name)} (${formatCount(count)})`)
  return shown.join(', ') + (categories.length > shown.length ? ` and ${categories.length - shown.length} more` : '')
}
