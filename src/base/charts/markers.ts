/** Shapes and labels of points, which tell series apart without colour. */
import { html, type Markup } from '../text/html.ts'
import { greys, shortened } from './svg.ts'

/** A position in pixels. */
export interface Point {
  readonly x: number
  readonly y: number
}

/** A circle, a square, a triangle, a diamond, three more triangles and a cross, each around its centre. */
const shapes = [
  'm-4 0a4 4 0 1 0 8 0a4 4 0 1 0-8 0',
  'm-3.5-3.5h7v7h-7z',
  'm0-5l4.5 8h-9z',
  'm0-5l5 5-5 5-5-5z',
  'm0 5l4.5-8h-9z',
  'm-5 0l8 4.5v-9z',
  'm5 0l-8 4.5v-9z',
  'm-1.5-4.5h3v3h3v3h-3v3h-3v-3h-3v-3h3z',
]

/** The marker of a series. */
export function marker({ x, y }: Point, series: number, colour: string, isHollow = false): Markup {
  return html`<path d="M${x} ${y}${shapes[series % shapes.length]}" fill="${isHollow ? '#fff' : colour}" stroke="${colour}" stroke-width="1.3"/>`
}

interface Box extends Point {
  readonly width: number
  readonly height: number
}

const overlap = (a: Box, b: Box): boolean => a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height

/** The offsets at which a label is tried, the nearest first. */
const offsets = [7, 18, 30, 44, 60, 78, 98, 120].flatMap((distance) =>
  [0, 6, 1, 11, 5, 7, 2, 10, 4, 8, 3, 9].map((hour) => ({
    distance,
    x: distance * Math.cos((hour * Math.PI) / 6),
    y: distance * Math.sin((hour * Math.PI) / 6),
  })),
)

/** Writes each label at the nearest free place within `area`. A line joins a distant label to its point. */
export function pointLabels(points: readonly (Point & { readonly label: string })[], area: Box): Markup[] {
  const taken: Box[] = points.map(({ x, y }) => ({ x: x - 4, y: y - 4, width: 8, height: 8 }))
  const fits = (box: Box): boolean =>
    box.x >= area.x && box.x + box.width <= area.x + area.width && box.y >= area.y && box.y + box.height <= area.y + area.height
  return points.flatMap(({ x, y, label }) => {
    const text = shortened(label, 22)
    const [width, height] = [5.8 * text.length + 2, 11]
    const boxAt = (offset: Point): Box => ({ x: x + offset.x - (offset.x < -1 ? width : 0), y: y + offset.y - height / 2, width, height })
    const offset = offsets.find((each) => fits(boxAt(each)) && !taken.some((other) => overlap(boxAt(each), other)))
    if (offset === undefined) return []
    const box = boxAt(offset)
    taken.push(box)
    const line = html`<path d="M${x} ${y}l${offset.x.toFixed(1)} ${offset.y.toFixed(1)}" stroke="${greys.guide}" stroke-width="0.6"/>`
    return html`${offset.distance > 7 && line}<text x="${(box.x + 1).toFixed(1)}" y="${(box.y + 9).toFixed(1)}" font-size="10">${text}</text>\n`
  })
}
