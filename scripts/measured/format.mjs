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

/**
 * Describes where rows come from. `caption` names the command, and the machine and versions of each result file.
 * If there are several files, `mark(row)` returns the sign that connects a row to its file.
 */
export function sourceOf(rows) {
  const files = distinct(rows.map((row) => row.report))
  const signs = ['', '†', '‡', '§', '¶', '‖', '◊']
  if (files.length > signs.length) throw new Error(`docs-measured: a table has ${files.length} result files (add a sign for each)`)
  const machines = files.map(({ machine, versions, commit, load, path }, index) => {
    const processor = `${machine.cpu.replaceAll(/\(R\)|Processor @ /g, '')}, ${machine.simd[0].replace(' VNNI', '')}, ${machine.cores} cores`
    const own = Object.entries(versions).filter(([name]) => !minorPackages.includes(name))
    const facts = [...own.map((each) => each.join(' ')), ...(commit ? [`commit ${commit}`] : []), `load ${load.toFixed(1)}`]
    return `${signs[index]}[${processor}](/${path}) (${facts.join(', ')})`
  })
  const { benchmark } = files[0]
  // If only a part of a benchmark has run, its report has the name of that file.
  const names = distinct(files.map(({ name }) => name))
  const command = `tutti bench ${names.length === 1 ? names[0] : benchmark}`
  return {
    caption: `[\`${command}\`](/benchmarks/${benchmark}/README.md) on ${machines.join('; ')}.`,
    mark: (row) => signs[files.indexOf(row.report)],
  }
}

/** A caption and a {@link comparison} for each result file, so that no table mixes runs. */
export function comparisonsByRun(rows, options) {
  return distinct(rows.map((row) => row.report)).flatMap((report) => {
    const own = rows.filter((row) => row.report === report)
    return [sourceOf(own).caption, comparison(own, options)]
  })
}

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
export function threadComparison(rows, { label = titleOf, source = sourceOf(rows), more = {} } = {}) {
  const lines = threadPairs(rows).map(([one, two]) => {
    // If the two halves come from different files, each half has its own sign.
    const isMixed = two !== undefined && two.report !== one.report
    const half = (row) => bothSides(row).map((cell, index) => (isMixed && index === 0 ? cell + source.mark(row) : cell))
    return [label(one) + (isMixed ? '' : source.mark(one)), ...half(one), ...half(two), ...Object.values(more).map((cell) => cell(one))]
  })
  return table(['Case', '1 thread, ms', 'Ratio', '2 threads, ms', 'Ratio', ...Object.keys(more)], lines)
}

/** One line for each group of rows. @param groups - The rows of each group, by its title */
export function groupComparison(groups, source) {
  const lines = Object.entries(groups).map(([title, rows]) => [
    title + distinct(rows.map(source.mark)).join(''),
    range(rows),
    medianRatio(rows),
    `${slower(rows).length} of ${rows.length}`,
  ])
  return table(['Cases', 'Ratios', 'Median', 'Below 1'], lines)
}
