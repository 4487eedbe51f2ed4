interface Corner {
  readonly point: number[]
  readonly cost: number
}

/** The first distance between the corners, and the difference of their costs at which the search ends. */
const [firstStep, tolerance] = [0.5, 0.02]

/**
 * Minimises a deviance of a few numbers without derivatives.
 * @see Nelder and Mead, A simplex method for function minimization, The Computer Journal 7, 1965
 */
export function minimise(costOf: (point: readonly number[]) => number, start: number[]): Corner {
  const size = start.length
  const cornerAt = (point: number[]): Corner => {
    const cost = costOf(point)
    return { point, cost: Number.isNaN(cost) ? Infinity : cost }
  }
  const along = (from: number[], to: number[], share: number): Corner => {
    const point = from.slice()
    for (let axis = 0; axis < size; axis++) point[axis] += share * (to[axis] - from[axis])
    return cornerAt(point)
  }
  const byCost = (a: Corner, b: Corner): number => a.cost - b.cost
  let corners = [start, ...start.map((x, axis) => start.with(axis, x + firstStep))].map(cornerAt).sort(byCost)
  for (let round = 0; round < 20 * size && corners[size].cost - corners[0].cost > tolerance; round++) {
    const best = corners[0]
    const worst = corners[size]
    const centre = centreWithout(worst, corners)
    let next = along(centre, worst.point, -1)
    if (next.cost < best.cost) {
      const further = along(centre, worst.point, -2)
      if (further.cost < next.cost) next = further
    } else if (next.cost >= corners[size - 1].cost) next = along(centre, worst.point, next.cost < worst.cost ? -0.5 : 0.5)
    if (next.cost < worst.cost) replaceWorst(corners, next)
    else corners = corners.map(({ point }) => along(best.point, point, 0.5)).sort(byCost)
  }
  return corners[0]
}

function centreWithout(worst: Corner, corners: readonly Corner[]): number[] {
  const centre = worst.point.slice()
  for (let axis = 0; axis < centre.length; axis++) {
    let sum = -centre[axis]
    for (const { point } of corners) sum += point[axis]
    centre[axis] = sum / centre.length
  }
  return centre
}

function replaceWorst(sorted: Corner[], corner: Corner): void {
  let at = sorted.length - 1
  for (; at > 0 && sorted[at - 1].cost > corner.cost; at--) sorted[at] = sorted[at - 1]
  sorted[at] = corner
}

/** Maps any number smoothly into a range, so that the search needs no limits. */
export const between = (low: number, high: number, x: number): number => low + ((high - low) * (1 + Math.sin(x))) / 2
