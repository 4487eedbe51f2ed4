import { DataError } from '../../../base/errors.ts'
import type { F32, F64, I32 } from '../../../base/memory/dtype.ts'
import type { Site, State } from '../../../engine/roles/role.ts'
import { rowsAs } from '../../shared/float-rows.ts'
import { concatenate } from '../../../base/memory/concatenate.ts'
import { bytesOf } from '../../../base/memory/bytes-of.ts'

/** The training points of a kernel SVM, with their multipliers. SMO solves for them, and workers send them to each other. */
export interface Points {
  /** Row numbers, which identify a point that arrives twice. */
  readonly ids: I32
  /** 1 or −1. */
  readonly y: I32
  readonly alphas: F64
  /** `[points, width]` */
  readonly x: F32
  readonly width: number
}

/** Maximum number of rows over all workers. Each worker may receive all of them, and solving takes quadratic time. */
export const mostPoints = 50_000

/**
 * A worker's rows as points. The second of two classes is 1, and the first is −1.
 * @throws {DataError} unless the target has two classes, or for too many rows
 */
export function ownPoints({ data, range: { start, end }, width, classes, rows }: Site): Points {
  if (classes !== 2 || data.targetWidth !== 1) {
    const got = data.targetWidth === 0 ? 'no target' : classes === 0 ? 'values' : `${classes} classes`
    throw new DataError(
      `svm: the target cannot be learned — expected one of two classes per row, got ${got} (use boost-lo-dist for more classes)`,
    )
  }
  if (rows > mostPoints)
    throw new DataError(`svm: too many rows for a kernel SVM — expected at most ${mostPoints}, got ${rows} (train on fewer rows)`)
  return {
    ids: Int32Array.from({ length: end - start }, (_, i) => start + i),
    y: Int32Array.from(data.targets.subarray(start, end), (label) => (label === 1 ? 1 : -1)),
    alphas: new Float64Array(end - start),
    x: rowsAs(Float32Array, data, start, end),
    width,
  }
}

/**
 * The support vectors. If there are none, because all points have one class, returns the first point, so that other workers see that class.
 */
export function supportOf(points: Points): Points {
  const some = pick(points, (i) => points.alphas[i] > 0)
  return some.ids.length > 0 ? some : pick(points, (i) => i === 0)
}

/** The points of `a`, followed by the new points of `b`. Their multipliers start at 0, so that yᵀα stays 0. */
export function union(a: Points, b: Points): Points {
  const known = new Set(a.ids)
  const more = pick(b, (i) => !known.has(b.ids[i]))
  if (more.ids.length === 0) return a
  const alphas = new Float64Array(a.ids.length + more.ids.length)
  alphas.set(a.alphas)
  const [ids, y] = [concatenate(Int32Array, [a.ids, more.ids]), concatenate(Int32Array, [a.y, more.y])]
  return { ids, y, alphas, x: concatenate(Float32Array, [a.x, more.x]), width: a.width }
}

/** The points at the positions for which `keep` returns true. */
export function pick({ ids, y, alphas, x, width }: Points, keep: (i: number) => boolean): Points {
  const kept = Int32Array.from(ids.keys()).filter(keep)
  const rows = new Float32Array(kept.length * width)
  for (const [n, i] of kept.entries()) rows.set(x.subarray(i * width, (i + 1) * width), n * width)
  return {
    ids: kept.map((i) => ids[i]),
    y: kept.map((i) => y[i]),
    alphas: Float64Array.from(kept, (i) => alphas[i]),
    x: rows,
    width,
  }
}

/** Encodes points for a message as `[points | ids | y | x]`, 32 bits each. Multipliers are not sent. */
export function encodePoints({ ids, y, x }: Points): Uint8Array {
  return concatenate(Uint8Array, [Int32Array.of(ids.length), ids, y, x].map(bytesOf))
}

/** @param width - Columns of a point */
export function decodePoints(bytes: Uint8Array, width: number): Points {
  const { buffer } = bytes.slice()
  const words = new Int32Array(buffer)
  const n = words[0]
  return {
    ids: words.subarray(1, 1 + n),
    y: words.subarray(1 + n, 1 + 2 * n),
    alphas: new Float64Array(n),
    x: new Float32Array(buffer, 4 * (1 + 2 * n)),
    width,
  }
}

/** Converts points to the state of a checkpoint. */
export function pointsState({ ids, y, alphas, x, width }: Points): State {
  const n = ids.length
  return {
    ids: { shape: [n], values: ids },
    y: { shape: [n], values: y },
    alphas: { shape: [n], values: alphas },
    x: { shape: [n, width], values: x },
  }
}

/** The points of {@link pointsState}. */
export function pointsFrom({ ids, y, alphas, x }: State): Points {
  return { ids: ids.values, y: y.values, alphas: alphas.values, x: x.values, width: x.shape[1] } as Points
}
