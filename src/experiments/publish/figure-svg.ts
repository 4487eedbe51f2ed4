import { type Axis, plot, rangeOf, ticksOf } from '../../base/charts/plot.ts'
import { shortened } from '../../base/charts/svg.ts'
import { formatShort } from '../../base/text/format.ts'
import { conditionsOf } from './conditions.ts'
import type { Figure, Quantity, Source } from './section.ts'

/** The characters in a line of the notes below a figure. */
const noteWidth = 72

/** Draws a figure so that it is readable in grey. Simulated points are hollow. @param source - Also prints the conditions of the runs */
export function figureSvg(figure: Figure, source?: Source): string {
  const { title, guide, isScatter = false } = figure
  const isShown = (value: number, { isLog }: Quantity): boolean => Number.isFinite(value) && (!isLog || value > 0)
  const series = figure.lines.map(({ name, colour, basis, points: all }) => {
    const points = all.filter(([x, y]) => isShown(x, figure.x) && isShown(y, figure.y))
    return {
      name: basis === 'simulated' ? `${shortened(name, 32)} (simulated)` : name,
      colour,
      x: points.map(([x]) => x),
      y: points.map(([, y]) => y),
      labels: points.flatMap(([, , label]) => label ?? []),
      isJoined: !isScatter,
      isHollow: basis === 'simulated',
    }
  })
  const [xs, ys] = [series.flatMap(({ x }) => x), series.flatMap(({ y }) => y)]
  const x = axisOf(figure.x, guide === 'equal' ? [...xs, ...ys] : xs)
  const y = axisOf(figure.y, guide === 'equal' ? [...xs, ...ys] : [...ys, ...(guide === undefined ? [] : [guide])])
  const text = source ? `${figure.caption} ${conditionsOf(figure.runs, source)}` : ''
  const notes = text.match(new RegExp(`\\S.{0,${noteWidth - 1}}(?=\\s|$)|\\S+`, 'g')) ?? []
  const line = guide === 'equal' ? x.range : guide === undefined ? undefined : ([guide, guide] as const)
  return plot({ title: shortened(title, 42), x, y, series, guide: line, isForPrint: true, notes })
}

function axisOf({ label, isLog = false, hasZero, names }: Quantity, values: readonly number[]): Axis {
  if (names) return { label, range: [-0.5, names.length - 0.5], ticks: names.map((name, value) => ({ value, label: name })) }
  if (!isLog) return { label, range: rangeOf(values, hasZero ? [0] : []) }
  const [low, high] = rangeOf(values.map(Math.log10))
  const range = [10 ** (low - 0.02), 10 ** (high + 0.02)] as const
  const decades = Array.from({ length: Math.ceil(high) - Math.floor(low) + 1 }, (_, at) => 10 ** (Math.floor(low) + at))
  const ticks = decades
    .filter((_, at) => at % Math.ceil(decades.length / 7) === 0)
    .flatMap((decade) => (high - low > 2.2 ? [1] : [1, 2, 5]).map((factor) => factor * decade))
    .filter((value) => value >= range[0] && value <= range[1])
    .map((value) => ({ value, label: tickText(value) }))
  return { label, range, isLog, ticks: ticks.length > 1 ? ticks : ticksOf(range) }
}

function tickText(value: number): string {
  const thousands = Math.max(0, Math.min(4, Math.floor(Math.log10(value) / 3 + 1e-9)))
  return `${formatShort(value / 1000 ** thousands)}${['', 'k', 'M', 'G', 'T'][thousands]}`
}
