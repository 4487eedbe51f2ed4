// Formats the figures, tables and sources of docs/measured.md.
import { byRatio, median, slower, threadPairs, titleOf } from './results.mjs'

const distinct = (values) => [...new Set(values)]

/** Significant digits: `0.0631`, `67.1`, `3,620`. */
export const number = (value, digits = 3) =>
  value.toLocaleString('en', { minimumSignificantDigits: digits, maximumSignificantDigits: digits })

export const percent = (share) => `${Math.round(100 * share)} %`

export const factor = (value) => (value < 10 ? value.toFixed(2) : number(value))

/** `1.56 ± 8 %`. The spread is left out if it rounds to 0, as for rows that were measured once. */
export function ratio(row) {
  if (row.ratio === null) return ''
  return row.spread < 0.005 ? factor(row.ratio) : `${factor(row.ratio)} ± ${percent(row.spread)}`
}

/** `1.26 to 1.64` */
export function range(rows) {
  const sorted = byRatio(rows)
  return distinct([sorted[0], sorted.at(-1)].map((row) => factor(row.ratio))).join(' to ')
}

export const medianRatio = (rows) => factor(median(rows.map((row) => row.ratio)))

/** `a (0.34); b (0.38 to 0.70)`, with the lowest ratio first. Rows with the same label share an entry. */
export function listOf(rows, label) {
  const labels = distinct(byRatio(rows).map(label))
  return labels.map((each) => `${each} (${range(rows.filter((row) => label(row) === each))})`).join('; ')
}

export function table(head, lines) {
  const line = (cells) => `| ${cells.join(' | ')} |`
  return [line(head), `|${'---|'.repeat(head.length)}`, ...lines.map(line)].join('\n')
}

/** Only the result files name these versions. */
const minorPackages = ['numpy', 'onnxruntime', 'koffi']

/** Names the command, the machine and the versions of a table. @throws if its rows come from several runs */
export function captionOf(rows) {
  const [{ benchmark, name, machine, versions, commit, load, path }, other] = distinct(rows.map((row) => row.report))
  if (other) throw new Error(`docs-measured: a table mixes ${path} and ${other.path} (use byRun)`)
  const processor = `${machine.cpu.replaceAll(/\(R\)|Processor @ /g, '')}, ${machine.simd[0].replace(' VNNI', '')}, ${machine.cores} cores`
  const own = Object.entries(versions).filter(([each]) => !minorPackages.includes(each))
  const facts = [...own.map((each) => each.join(' ')), ...(commit ? [`commit ${commit}`] : []), `load ${load.toFixed(1)}`]
  return `[\`tutti bench ${name}\`](/benchmarks/${benchmark}/README.md) on [${processor}](/${path}) (${facts.join(', ')}).`
}

/** A caption and a table for each result file. */
export function byRun(rows, tableOf) {
  return distinct(rows.map((row) => row.report)).flatMap((report) => {
    const own = rows.filter((row) => row.report === report)
    return [captionOf(own), tableOf(own)]
  })
}

export const comparisonsByRun = (rows, options) => byRun(rows, (own) => comparison(own, options))

/** One line for each row. A unit or baseline that all rows share moves to the head. */
export function comparison(rows, { label = (row) => row.case, ours = 'tutti', more = {} } = {}) {
  const [units, peers] = [distinct(rows.map((row) => row.unit)), distinct(rows.map((row) => row.peerName))]
  const head = ['Case', units.length === 1 ? `${ours}, ${units[0]}` : ours, peers.length === 1 ? peers[0] : 'Baseline', 'Ratio']
  const lines = rows.map((row) => [
    label(row),
    number(row.ours) + (units.length === 1 ? '' : ` ${row.unit}`),
    row.peer === null ? '' : (peers.length === 1 ? '' : `${row.peerName}: `) + number(row.peer),
    ratio(row),
    ...Object.values(more).map((cell) => cell(row)),
  ])
  return table([...head, ...Object.keys(more)], lines)
}

/** The two cells `tutti / baseline` and `ratio`. */
export const bothSides = (row) => (row === undefined ? ['', ''] : [`${number(row.ours)} / ${number(row.peer)}`, ratio(row)])

/** One line for each case, with its times in ms on one and on two threads. */
export function threadComparison(rows, { label = titleOf, more = {} } = {}) {
  const lines = threadPairs(rows).map(([one, two]) => [
    label(one),
    ...bothSides(one),
    ...bothSides(two),
    ...Object.values(more).map((cell) => cell(one)),
  ])
  return table(['Case', '1 thread, ms', 'Ratio', '2 threads, ms', 'Ratio', ...Object.keys(more)], lines)
}

/** One line for each group of rows. @param groups - The rows of each group, by its title */
export function groupComparison(groups) {
  const lines = Object.entries(groups).map(([title, rows]) => [
    title,
    range(rows),
    medianRatio(rows),
    `${slower(rows).length} of ${rows.length}`,
  ])
  return table(['Cases', 'Ratios', 'Median', 'Below 1'], lines)
}
