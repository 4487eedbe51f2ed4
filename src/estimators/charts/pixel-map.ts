import { html } from '../../base/text/html.ts'
import { colours, image } from '../../base/charts/svg.ts'

const [left, top, side] = [12, 36, 224]

/** Larger images are drawn in blocks of pixels, so that the file stays small. */
const mostCells = 56

/** Draws an image in grey, and next to it the contribution of each pixel, summed over the channels. */
export function pixelMap(
  [channels, height, width]: readonly [number, number, number],
  pixels: ArrayLike<number>,
  contributions: ArrayLike<number>,
  { title }: { readonly title: string },
): string {
  const block = Math.ceil(Math.max(height, width) / mostCells)
  const [rows, columns] = [Math.ceil(height / block), Math.ceil(width / block)]
  const summed = (values: ArrayLike<number>): number[] => {
    const sums = new Array<number>(rows * columns).fill(0)
    for (let at = 0; at < channels * height * width; at++)
      sums[Math.floor((Math.floor(at / width) % height) / block) * columns + Math.floor((at % width) / block)]! += values[at]!
    return sums
  }
  const size = Math.floor(side / Math.max(rows, columns))
  const cell = (x: number, at: number, colour: string, strength: number) =>
    strength >= 0.005 &&
    html`<rect x="${x + (at % columns) * size}" y="${top + Math.floor(at / columns) * size}" width="${size}" height="${size}" fill="${colour}" opacity="${strength.toFixed(2)}"/>`
  const [greys, effects] = [summed(pixels), summed(contributions)]
  const [darkest, brightest, largest] = [Math.min(...greys), Math.max(...greys), Math.max(...effects.map(Math.abs))]
  const right = 2 * left + side
  return image(3 * left + 2 * side, top + side + 30, title, [
    html`<rect x="${left}" y="${top}" width="${columns * size}" height="${rows * size}" fill="#000"/>
${greys.map((grey, at) => cell(left, at, '#fff', (grey - darkest) / (brightest - darkest)))}
${effects.map((effect, at) => cell(right, at, effect < 0 ? colours[1] : colours[0], Math.abs(effect) / largest))}
<text x="${right}" y="${top + side + 18}"><tspan fill="${colours[0]}">■</tspan> raises it <tspan fill="${colours[1]}">■</tspan> lowers it</text>`,
  ])
}
