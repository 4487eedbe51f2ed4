/** Stores the distances between all pairs of clusters, and updates them by the formulas of Lance and Williams. */
import { inWholeTiles, placeInTiles, tileDistances, tilePoints } from '../../../base/kernels/tiles.ts'
import type { Linkage, LinkMemory, Links } from './linkages.ts'
import { copyPoint, type Points } from './points.ts'

/** This many rows of the triangle are interleaved, so that reading a column misses the cache once for all of them. */
const bandRows = 4

/** The distances, and the nearest cluster of each cluster. */
interface Pairs {
  /** The pair (a, b) with b < a is at `starts[a] + bandRows·b`. */
  readonly values: Float64Array
  readonly starts: Int32Array
  /** The lowest of the nearest clusters, or −1 if it must be searched again. A merge of other clusters cannot produce a nearer one. */
  readonly nearest: Int32Array
}

/** The links of `count` items with any distance. @param distance - Is called once for each pair, with b < a */
export function linksByDistance(count: number, distance: (a: number, b: number) => number, linkage: Linkage): Links {
  const pairs = emptyPairs(count)
  for (let a = 1; a < count; a++) for (let b = 0; b < a; b++) pairs.values[pairs.starts[a] + bandRows * b] = distance(a, b)
  return linksOf(pairs, linkage)
}

function linksOf({ values, starts, nearest }: Pairs, linkage: Linkage): Links {
  let left = starts.length
  const sizes = new Float64Array(left).fill(1)
  const active = Int32Array.from(sizes.keys())
  const placeOf = (a: number, b: number): number => (b < a ? starts[a] + bandRows * b : starts[b] + bandRows * a)
  const [row, other] = [new Float64Array(left), new Float64Array(left)]

  /** Reads the distances from all active clusters. This loop has no other work, so that its cache misses overlap. */
  function read(cluster: number, into: Float64Array): void {
    const start = starts[cluster]
    let i = 0
    for (; active[i] < cluster; i++) into[i] = values[start + bandRows * active[i]]
    into[i++] = Number.POSITIVE_INFINITY
    for (const end = left; i < end; i++) into[i] = values[starts[active[i]] + bandRows * cluster]
  }

  function write(cluster: number): void {
    const start = starts[cluster]
    let i = 0
    for (; active[i] < cluster; i++) values[start + bandRows * active[i]] = row[i]
    for (i++; i < left; i++) values[starts[active[i]] + bandRows * cluster] = row[i]
  }

  function nearestInRow(): number {
    let best = 0
    for (let i = 1, least = row[0], end = left; i < end; i++) {
      if (!(row[i] < least)) continue
      least = row[i]
      best = i
    }
    return active[best]
  }

  /** Combines `other` and `row`, the distances from clusters of the sizes a and b, into `row`. */
  function combine(a: number, b: number, between: number): void {
    const end = left
    if (linkage === 'complete') for (let i = 0; i < end; i++) row[i] = Math.max(other[i], row[i])
    else if (linkage === 'average') for (let i = 0; i < end; i++) row[i] = (a * other[i] + b * row[i]) / (a + b)
    else
      for (let i = 0; i < end; i++) {
        const c = sizes[active[i]]
        const t = 1 / (a + b + c)
        row[i] = Math.sqrt(Math.max(0, (c + a) * t * other[i] * other[i] + (c + b) * t * row[i] * row[i] - c * t * between * between))
      }
  }

  return {
    nearest(cluster, preferred, found) {
      if (nearest[cluster] < 0) {
        read(cluster, row)
        nearest[cluster] = nearestInRow()
      }
      const least = nearest[cluster] === cluster ? Number.POSITIVE_INFINITY : values[placeOf(cluster, nearest[cluster])]
      found.cluster = preferred >= 0 && values[placeOf(cluster, preferred)] <= least ? preferred : nearest[cluster]
      found.distance = found.cluster === preferred ? values[placeOf(cluster, preferred)] : least
    },
    merge(gone, kept) {
      read(gone, other)
      read(kept, row)
      combine(sizes[gone], sizes[kept], values[placeOf(gone, kept)])
      const at = active.indexOf(gone)
      row.copyWithin(at, at + 1, left)
      active.copyWithin(at, at + 1, left--)
      write(kept)
      sizes[kept] += sizes[gone]
      for (let i = 0, end = left; i < end; i++) if (nearest[active[i]] === gone || nearest[active[i]] === kept) nearest[active[i]] = -1
      nearest[kept] = nearestInRow()
    },
  }
}

function emptyPairs(count: number): Pairs {
  const bandStart = (band: number): number => (bandRows * bandRows * band * (band + 1)) / 2
  return {
    values: new Float64Array(bandStart(Math.ceil(count / bandRows))),
    starts: Int32Array.from({ length: count }, (_, a) => bandStart(Math.floor(a / bandRows)) + (a % bandRows)),
    nearest: new Int32Array(count).fill(-1),
  }
}

/** The links of points, whose distances the kernels compute. */
export function storedLinks(points: Points, memory: LinkMemory, linkage: Linkage): Links {
  const { count, width } = points
  const { tiles, queries, into } = memory
  const { values, starts, nearest } = emptyPairs(count)
  const least = new Float64Array(count).fill(Number.POSITIVE_INFINITY)
  const measure = tileDistances(memory, width, points)

  function keep(point: number, from: number): void {
    for (let other = 0, at = starts[point]; other < point; other++, at += bandRows) {
      const distance = into[from + other]
      values[at] = distance
      if (distance < least[point]) {
        least[point] = distance
        nearest[point] = other
      }
      if (distance < least[other]) {
        least[other] = distance
        nearest[other] = point
      }
    }
  }

  tiles.fill(0)
  for (let first = 0; first < count; first += tilePoints) {
    const end = Math.min(count, first + tilePoints)
    for (let point = first; point < end; point++) {
      copyPoint(points, point, tiles, placeInTiles(point, width), tilePoints)
      copyPoint(points, point, queries, (point - first) * width)
    }
    measure(end, end - first)
    for (let point = first; point < end; point++) keep(point, (point - first) * inWholeTiles(end))
  }
  return linksOf({ values, starts, nearest }, linkage)
}
