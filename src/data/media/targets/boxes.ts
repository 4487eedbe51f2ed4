/**
 * Boxes are points on a grid, so that a step needs no anchors and no matching. For each cell, the output of a network has the logit of
 * each class, and then the four numbers of a box: the way from the cell to its centre, and the logarithms of its sides, all in cells.
 * @see Zhou, Wang, Krähenbühl, Objects as points, 2019
 */
import { DataError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { type Box, type FoundBox, mostBoxes, overlap } from '../../metrics/box-precision.ts'
import { allExamples, type Example } from '../collection.ts'
import type { Extent } from '../inputs/input-kind.ts'
import { gridPlanes, numGridPlanes } from './grid-planes.ts'
import { liesOnSide, reversedAxes } from './orientation.ts'
import type { MediaTarget, TargetKind } from './target-kind.ts'

export const usualMinScore = 0.3
/** Of two boxes of one class with a higher IoU, only the better one stays. */
const mostOverlap = 0.5

export const boxes: TargetKind = {
  survey(collection, { note }) {
    const { classes = [], name } = collection
    const used = new Set(allExamples(collection).flatMap((example) => example.boxes!.flatMap((box) => (box.isCrowd ? [] : box.class))))
    if (used.size === 0)
      throw new DataError(faultText(`data: ${name} has no boxes`, 'at least one that is no crowd', 'none', 'label some images'))
    const empty = allExamples(collection).flatMap((example) =>
      example.boxes!.flatMap((box) => (isEmptyIn(example, box) ? example.path : [])),
    )
    if (empty.length > 0) note(`training leaves out boxes without an area in their image, here ${empty.length}, as in ${empty[0]}`)
    return { kind: 'boxes', classes: [...new Set([...classes, ...used])].filter((each) => used.has(each)) }
  },
  outputOf: ({ classes }) => [classes.length + 4, 'height', 'width'],
  typeOf: ({ output }) => ({ dtype: 'float32', shape: [numGridPlanes, ...output.slice(1)] }),
  encode(example, target, extent) {
    const [, rows, columns] = target.output
    const grid = new Float32Array(numGridPlanes * rows * columns)
    const inside = trueBoxes(example, extent).map((box) => clipped(box, extent))
    for (const box of inside)
      if (hasArea(box) && !box.isCrowd) drawPoint(grid, scaled(box, columns / extent.width, rows / extent.height), target)
    return grid
  },
  decode([output], target, extent, minScore = usualMinScore) {
    const [, rows, columns] = target.output
    const kept: FoundBox[] = []
    for (const peak of peaks(output, target, minScore).sort((a, b) => b.score - a.score)) {
      const box = rounded(clipped(scaled(peak, extent.width / columns, extent.height / rows), extent))
      const isNew = kept.every((other) => other.class !== box.class || overlap(box, other) <= mostOverlap)
      if (isNew && hasArea(box) && kept.push(box) === mostBoxes) break
    }
    return { boxes: kept }
  },
}

/** The boxes of an example, in the pixels of the upright photo. */
export function trueBoxes({ boxes: given = [], frame, isStored }: Example, extent: Extent): readonly Box[] {
  if (isStored) return turnedUpright(given, frame, extent)
  if (!frame) return given
  if (!liesOnSide(frame, extent)) return given.map((box) => scaled(box, extent.width / frame.width, extent.height / frame.height))
  if (frame.isUpright) return given.map((box) => scaled(box, extent.width / frame.height, extent.height / frame.width))
  return turnedUpright(given, frame, extent)
}

/** Applies the EXIF orientation to boxes of the stored pixels. */
function turnedUpright(given: readonly Box[], frame: Example['frame'], extent: Extent): Box[] {
  const isSwapped = extent.orientation >= 5
  const stored = isSwapped ? { width: extent.height, height: extent.width } : extent
  const reversed = reversedAxes(extent)
  return given.map((box) => {
    const own = frame ? scaled(box, stored.width / frame.width, stored.height / frame.height) : box
    const { x, y, width, height } = isSwapped ? { x: own.y, y: own.x, width: own.height, height: own.width } : own
    return { ...box, x: reversed.x ? extent.width - x - width : x, y: reversed.y ? extent.height - y - height : y, width, height }
  })
}

const hasArea = ({ width, height }: Box): boolean => width > 0 && height > 0

function isEmptyIn({ frame }: Example, box: Box): boolean {
  if (!frame) return !hasArea(box)
  const frames = frame.isUpright ? [frame, { width: frame.height, height: frame.width }] : [frame]
  return !frames.some((each) => hasArea(clipped(box, each)))
}

function scaled<Each extends Box>(box: Each, across: number, down: number): Each {
  return { ...box, x: box.x * across, y: box.y * down, width: box.width * across, height: box.height * down }
}

function clipped<Each extends Box>(box: Each, { width, height }: Pick<Extent, 'width' | 'height'>): Each {
  const [x, y] = [Math.max(0, box.x), Math.max(0, box.y)]
  return { ...box, x, y, width: Math.min(width, box.x + box.width) - x, height: Math.min(height, box.y + box.height) - y }
}

function rounded(box: FoundBox): FoundBox {
  const [x, y, width, height] = [box.x, box.y, box.width, box.height].map((pixels) => Math.round(10 * pixels) / 10)
  return { class: box.class, score: Number(box.score.toPrecision(4)), x, y, width, height }
}

/** The cells around a centre get a bell of heat. A cell near two centres belongs to the one that gives it more. */
function drawPoint(grid: Float32Array, box: Box, { classes, output: [, rows, columns] }: MediaTarget): void {
  const [x, y] = [box.x + box.width / 2, box.y + box.height / 2]
  const [across, down] = [bell(x, box.width, columns), bell(y, box.height, rows)]
  const ofBox = { class: classes.indexOf(box.class), logWidth: Math.log(box.width), logHeight: Math.log(box.height) }
  for (const row of down)
    for (const column of across) {
      const placeOf = (plane: number): number => (plane * rows + row.cell) * columns + column.cell
      const heat = row.heat * column.heat
      if (heat <= grid[placeOf(gridPlanes.heat)]) continue
      const own = { ...ofBox, heat, weight: row.share * column.share, x: x - column.cell - 0.5, y: y - row.cell - 0.5 }
      for (const [name, value] of Object.entries(own)) grid[placeOf(gridPlanes[name as keyof typeof own])] = value
    }
}

/** The heat along one axis, which is 1 in the cell of the centre. Its width is limited, so that large boxes do not outweigh small ones. */
function bell(centre: number, side: number, numCells: number) {
  const deviation = Math.min(1.5, Math.max(0.5, side / 7))
  const heightAt = (cell: number): number => Math.exp(-0.5 * ((cell + 0.5 - centre) / deviation) ** 2)
  const middle = Math.floor(centre)
  const near = [-3, -2, -1, 0, 1, 2, 3].map((step) => ({ cell: middle + step, heat: heightAt(middle + step) / heightAt(middle) }))
  const warm = near.filter(({ cell, heat }) => cell >= 0 && cell < numCells && heat > 0.05)
  const total = warm.reduce((sum, { heat }) => sum + heat ** 2, 0)
  return warm.map((each) => ({ ...each, share: each.heat ** 2 / total }))
}

/** The boxes of the cells whose score is not below that of a neighbour, in cells. */
function peaks(output: Float32Array, { classes, output: [, rows, columns] }: MediaTarget, minScore: number): FoundBox[] {
  const cells = rows * columns
  const least = Math.log(minScore / (1 - minScore))
  const found: FoundBox[] = []
  for (let at = 0; at < classes.length * cells; at++) {
    const logit = output[at]
    if (!(logit >= least)) continue
    const [row, column] = [Math.floor((at % cells) / columns), at % columns]
    if ((column > 0 && output[at - 1] > logit) || (column < columns - 1 && output[at + 1] > logit)) continue
    if ((row > 0 && output[at - columns] > logit) || (row < rows - 1 && output[at + columns] > logit)) continue
    const [right, down, logWidth, logHeight] = [0, 1, 2, 3].map((plane) => output[(classes.length + plane) * cells + (at % cells)])
    const [width, height] = [Math.exp(logWidth), Math.exp(logHeight)]
    const corner = { x: column + 0.5 + right - width / 2, y: row + 0.5 + down - height / 2 }
    found.push({ class: classes[Math.floor(at / cells)], score: 1 / (1 + Math.exp(-logit)), ...corner, width, height })
  }
  return found
}
