import { html, type Markup } from '../text/html.ts'
import { marker, pointLabels } from './markers.ts'
import { colours, greys, image, narrow, shortened } from './svg.ts'

/** The label of an axis, and its smallest and largest value. */
export interface Axis {
  readonly label: string
  readonly range: readonly [low: number, high: number]
  readonly isLog?: boolean
  /** The labelled values (default: round numbers). */
  readonly ticks?: readonly { readonly value: number; readonly label: string }[]
}

/** Maps a value to its position in pixels. */
export type Scale = (value: number) => number

/** A line or a set of dots. */
export interface Series {
  readonly x: ArrayLike<number>
  readonly y: ArrayLike<number>
  /** The text in the legend. */
  readonly name?: string
  /** Default: a colour by the position of the series. */
  readonly colour?: string | undefined
  /** The radius of each dot, in pixels (default: no dots). */
  readonly radius?: (at: number) => number
  /** Whether the points are joined by a line (default: true). */
  readonly isJoined?: boolean
  /** The edges of a shaded area around the line. */
  readonly band?: readonly [lower: readonly number[], upper: readonly number[]]
  /** In a chart for print: whether the markers are hollow, and a text beside each. */
  readonly isHollow?: boolean
  readonly labels?: readonly string[]
}

/** A chart with two axes. */
export interface Plot {
  readonly title: string
  readonly x: Axis
  readonly y: Axis
  readonly series: readonly Series[]
  /** A dashed line for comparison, given by its y values at both ends of the x axis. */
  readonly guide?: readonly [left: number, right: number] | undefined
  /** Gives each series its own dashes and markers, so that the chart is readable in grey. */
  readonly isForPrint?: boolean
  /** Lines of small text at the bottom. */
  readonly notes?: readonly string[]
}

const [left, top, width, height] = [72, 40, 296, 260]
const [legendStep, noteStep] = [18, 12]
const printDashes = ['none', '7 3', '2 3', '9 3 2 3', '4 2', '12 4', '1 4', '6 2 1 2 1 2']
/** A longer line has only this many markers. */
const mostMarkers = 8

/** The range of the finite values, with a small margin on both sides. */
export function rangeOf(...lists: readonly ArrayLike<number>[]): [number, number] {
  let [low, high] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY]
  for (const value of lists.flatMap((list) => Array.from(list)).filter(Number.isFinite)) {
    low = Math.min(low, value)
    high = Math.max(high, value)
  }
  if (low > high) return [0, 1]
  const margin = Math.max(0.04 * (high - low), 1e-6 * Math.abs(high)) || 1
  return [low - margin, high + margin]
}

/** About five round values within a range, with their labels. */
export function ticksOf([low, high]: Axis['range']): { readonly value: number; readonly label: string }[] {
  const power = 10 ** Math.floor(Math.log10((high - low) / 5))
  const step = power * ([1, 2, 5].find((factor) => (high - low) / (power * factor) <= 5.5) ?? 10)
  const first = Math.ceil(low / step - 1e-9)
  const largest = Math.max(Math.abs(low), Math.abs(high))
  const [unit, suffix] = largest >= 1e6 && largest < 1e9 ? [1e6, 'M'] : largest >= 1e4 && largest < 1e6 ? [1e3, 'k'] : [1, '']
  return Array.from({ length: Math.floor(high / step + 1e-9) - first + 1 }, (_, at) => {
    const value = Number(((first + at) * step).toPrecision(12))
    const shown = Number((value / unit).toPrecision(12))
    return { value, label: value === 0 ? '0' : largest >= 1e9 || largest < 1e-3 ? value.toExponential() : `${shown}${suffix}` }
  })
}

/** The scale that maps a range to the pixels from `start` to `end`. */
export function scaleOf([low, high]: Axis['range'], start: number, end: number): Scale {
  return (value) => Math.round(10 * (start + ((value - low) / (high - low)) * (end - start))) / 10
}

function scaleOn({ range: [low, high], isLog }: Axis, start: number, end: number): Scale {
  if (!isLog) return scaleOf([low, high], start, end)
  const scale = scaleOf([Math.log(low), Math.log(high)], start, end)
  return (value) => scale(Math.log(value))
}

/** Draws a chart with two axes as an SVG image. The legend is below it, so that it fits on a phone. */
export function plot({ title, x, y, series, guide, isForPrint = false, notes = [] }: Plot): string {
  const [across, up] = [scaleOn(x, left, left + width), scaleOn(y, top + height, top)]
  const bottom = top + height
  const columns = (x.ticks ?? ticksOf(x.range)).map(
    ({ value, label }) => html`<path d="M${across(value)} ${top}V${bottom}" stroke="${greys.grid}"/>
<text x="${across(value)}" y="${bottom + 16}" text-anchor="middle">${label}</text>
`,
  )
  const rows = (y.ticks ?? ticksOf(y.range)).map(
    ({ value, label }) => html`<path d="M${left} ${up(value)}h${width}" stroke="${greys.grid}"/>
<text x="${left - 6}" y="${up(value) + 4}" text-anchor="end">${label}</text>
`,
  )
  const names = series.flatMap(({ name, isHollow, isJoined = true }, at) => {
    const colour = colourOf(series[at]!, at)
    if (name === undefined) return []
    const line = bottom + 58 + legendStep * at
    const stroke = (isJoined || !isForPrint) && html`<path d="M${left} ${line - 4}h22" ${strokeOf(at, colour, isForPrint)}/>`
    const shape = isForPrint && marker({ x: left + 11, y: line - 4 }, at, colour, isHollow)
    return html`${stroke}${shape}<text x="${left + 30}" y="${line}">${shortened(name, 44)}</text>
`
  })
  const end = bottom + 48 + legendStep * names.length + (names.length > 0 ? 4 : 0)
  const labelled = series.flatMap((each) => (each.labels ?? []).map((label, at) => ({ label, x: across(each.x[at]!), y: up(each.y[at]!) })))
  return image(narrow, end + noteStep * notes.length + (notes.length > 0 ? 8 : 0), title, [
    ...columns,
    ...rows,
    html`<rect x="${left}" y="${top}" width="${width}" height="${height}" fill="none" stroke="${greys.grid}"/>
<text x="${left + width / 2}" y="${bottom + 36}" text-anchor="middle">${x.label}</text>
<text transform="translate(16 ${top + height / 2}) rotate(-90)" text-anchor="middle">${y.label}</text>
${guide && html`<path d="M${left} ${up(guide[0])}L${left + width} ${up(guide[1])}" stroke="${greys.guide}" stroke-dasharray="4 4"/>`}
`,
    ...pointLabels(labelled, { x: left, y: top, width, height }),
    ...series.map((each, at) => marks(each, at, [across, up], isForPrint)),
    ...names,
    ...notes.map((note, at) => html`<text x="12" y="${end + noteStep * (at + 1)}" font-size="9.5">${note}</text>\n`),
  ])
}

const colourOf = ({ colour }: Series, at: number): string => colour ?? colours[at % colours.length]!

function strokeOf(series: number, colour: string, isForPrint: boolean): Markup {
  const pattern = isForPrint ? printDashes[series % printDashes.length] : series >= colours.length && '6 3'
  return html`fill="none" stroke="${colour}" stroke-width="${isForPrint ? 1.5 : 2}"${pattern && html` stroke-dasharray="${pattern}"`}`
}

function marks(each: Series, series: number, [across, up]: readonly [Scale, Scale], isForPrint: boolean): Markup {
  const { x, y, radius, band, isJoined = true, isHollow } = each
  const colour = colourOf(each, series)
  const points = Array.from(x, (value, at) => ({ at, x: across(value), y: up(y[at]!) })).filter((point) =>
    Number.isFinite(point.x + point.y),
  )
  // A line skips points within a pixel of the previous one, so that its size does not grow with the rows.
  let last = points[0]!
  const corners = points.filter((point, at) => {
    if (at > 0 && at < points.length - 1 && Math.abs(point.x - last.x) + Math.abs(point.y - last.y) < 1) return false
    last = point
    return true
  })
  const line =
    isJoined &&
    html`<polyline points="${corners.map((point) => `${point.x},${point.y}`).join(' ')}" ${strokeOf(series, colour, isForPrint)}/>`
  if (isForPrint) {
    // The markers of similar curves start at different points, so that they do not cover each other.
    const every = isJoined && points.length > 1.5 * mostMarkers ? Math.ceil(points.length / mostMarkers) : 1
    const shown = points.filter((_, at) => (at + series) % every === 0)
    return html`${line}${shown.map((point) => marker(point, series, colour, isHollow))}\n`
  }
  const dots = radius && points.map((point) => html`<circle cx="${point.x}" cy="${point.y}" r="${radius(point.at).toFixed(1)}"/>`)
  const [lower, upper] = band?.map((edge) => edge.map((value, at) => `${across(x[at]!)},${up(value)}`)) ?? []
  const area = band && html`<polygon points="${[...lower!, ...upper!.reverse()].join(' ')}" fill="${colour}" fill-opacity="0.2"/>`
  return html`${area}${line}${dots && html`<g fill="${colour}" fill-opacity="${isJoined ? 1 : 0.45}">${dots}</g>`}
`
}
