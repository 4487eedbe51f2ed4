/** The colours of systems. They are plain RGB, so that exported figures need no style sheet, and they suit light and dark grounds. */
import { colours } from '../../base/charts/svg.ts'
import type { Line, Section } from './section.ts'

export const baselineGrey = '#7a8290'

/** The light blue of the charts comes last, because it resembles a shade of the first hue. */
const hues = [...colours.slice(0, -1), '#7f4fc9', '#8a6d3b', ...colours.slice(-1)]

const hexOf = (channels: readonly number[]): string =>
  `#${channels.map((value) => Math.round(value).toString(16).padStart(2, '0')).join('')}`

/** After the fixed hues, steps of the golden angle keep any number of them apart. */
export function hueAt(position: number): string {
  const channel = (degrees: number): number => 130 + 90 * Math.cos(((137.5 * position + degrees) * Math.PI) / 180)
  return hues[position] ?? hexOf([0, 120, 240].map(channel))
}

/** One of `count` shades. The first is the hue itself, and the others are lighter and darker in turn. */
export function shadeOf(hue: string, position: number, count: number): string {
  if (position === 0) return hue
  const distance = Math.ceil(position / 2) / Math.floor(count / 2)
  const channels = [1, 3, 5].map((at) => Number.parseInt(hue.slice(at, at + 2), 16))
  return hexOf(channels.map((value) => (position % 2 === 1 ? value + 0.5 * distance * (255 - value) : value - 0.3 * distance * value)))
}

/** Colours the lines of all figures. */
export function withColours(sections: readonly Section[], colourOf: (line: Line) => string | undefined): Section[] {
  return sections.map((section) => ({
    ...section,
    figures: section.figures.map((figure) => ({ ...figure, lines: figure.lines.map((line) => ({ ...line, colour: colourOf(line) })) })),
  }))
}

/** Gives lines of the same name the same hue. There may be more names than distinct hues, so those that never meet can share one. */
export function colouredByName(sections: readonly Section[]): Section[] {
  const legends = sections.flatMap(({ figures }) => figures.map(({ lines }) => lines.map(({ name }) => name)))
  const positions = new Map<string, number>()
  for (const name of new Set(legends.flat())) {
    const taken = legends.filter((names) => names.includes(name)).flatMap((names) => names.map((other) => positions.get(other)))
    let position = 0
    while (taken.includes(position)) position++
    positions.set(name, position)
  }
  return withColours(sections, ({ name }) => hueAt(positions.get(name)!))
}
