/**
 * The dual of a linear SVM whose rows are in S splits. Each split improves its own multipliers, and counts its change Δw of the weights S
 * times, so that the changes of all splits can be added safely. With S·α as the multipliers, that is an ordinary SVM with the penalty λ/S,
 * so the kernel of `lin-dual` solves it. A split proposes the weights w + S·Δw, and the next w is the mean of all proposals.
 *
 * With the momentum β, the subproblem is that at α + β·(last change of α). For a split, this adds β·(w − its last proposal) to w.
 */
import { blockRange } from '../../../base/block-range.ts'
import { dualKernels, dualWords } from '../../../base/kernels/dual-rows.ts'
import { linearKernels } from '../../../base/kernels/linear.ts'
import type { Allocate } from '../../../base/memory/allocate.ts'
import type { F64 } from '../../../base/memory/dtype.ts'
import { Segment } from '../../../base/memory/segment.ts'
import { word } from '../../../base/rng.ts'
import type { NamedTensor } from '../../../base/files/safetensors.ts'
import type { RoleShape, Site, State } from '../../../engine/roles/role.ts'
import { copyFloats, rowsInPlace } from '../../shared/float-rows.ts'
import { outputsOf } from './design.ts'
import { type DualOptions, dualObjective, startMultipliers } from './dual-machines.ts'

interface SplitOptions extends DualOptions, Readonly<Record<string, unknown>> {
  readonly splits: number
  /** The number of visits to each row per iteration. */
  readonly sweeps: number
}

/** The random stream for the order of the rows. */
const orderStream = 34

/** The arrays that a worker needs besides its rows. It writes only to the rows of the splits that it solves. */
export function layOutSplits(shape: RoleShape<SplitOptions>, allocate: Allocate) {
  const { rows: n, width: d, isSparse, options } = shape
  const longest = Math.ceil(n / options.splits)
  return {
    kept: allocate('float64', outputsOf(shape).outputs * n * dualWords, 'multipliers'),
    weights: allocate('float64', d + 1, 'weights'),
    scores: allocate('float64', longest, 'scores'),
    order: allocate('int32', longest, 'order of rows'),
    largest: allocate('float64', 1, 'largest slope'),
    copied: allocate('float64', isSparse ? 0 : n * d, 'rows as numbers'),
  }
}

/** The result of a split for the SVM of one class. */
export interface SplitResult {
  /** Σ loss / λ of its rows, at the weights that it got. */
  readonly primal: number
  /** Σ ½bᵢαᵢ² − αᵢ of its rows, after the change. */
  readonly dual: number
  /** Its proposal, `[d + 1]`. */
  readonly weights: F64
}

/** The multipliers of the splits that a worker has solved. @param allSplits - S, if `site` has only some of the splits */
export function openSplits(site: Site<ReturnType<typeof layOutSplits>, SplitOptions>, allSplits = site.options.splits) {
  const { data, rows: n, width: d, seed, memory, options, resumed } = site
  const { splits, sweeps, l2 } = options
  const { weights, scores, order, copied } = memory
  const segment = Segment.of(weights) as Segment
  const kernels = { ...dualKernels(segment), ...linearKernels(segment) }
  const inPlace = rowsInPlace(data)
  const rows = inPlace ?? { values: copied, width: d }
  const share = options.fitIntercept ? l2 / options.interceptL2 : 0
  const nothing = new Float64Array(0)
  /** The multipliers and the last proposal of each split and class that this worker solves, by their names in a checkpoint. */
  const opened: Record<string, NamedTensor> = {}
  const open = (name: string, values: F64): F64 => {
    opened[name] = { shape: [values.length], values }
    if (resumed) values.set(resumed[name].values)
    return values
  }

  return {
    /** Improves the multipliers of a split for the SVM of one class. @param w - The weights of all splits, with the intercept last */
    improve(
      split: number,
      output: number,
      w: Float64Array,
      { iteration, momentum }: Record<'iteration' | 'momentum', number>,
    ): SplitResult {
      const range = blockRange(n, splits, split)
      const { start, end } = range
      const kept = memory.kept.subarray(output * n * dualWords, (output + 1) * n * dualWords)
      const own = kept.subarray(start * dualWords, end * dualWords)
      const name = `proposal:${split}:${output}`
      if (!opened[name]) {
        if (!inPlace && output === 0)
          copyFloats(data.features.subarray(start * d, end * d), data.scale, data.shift, copied.subarray(start * d))
        startMultipliers(site, output, kept, l2 / allSplits, range)
        open(`multipliers:${split}:${output}`, own)
        open(name, new Float64Array(d + 1))
      }
      const proposal = opened[name].values as F64

      weights.set(w)
      kernels.scores(rows, start, end, weights, 1, scores)
      let [primal, count] = [0, 0]
      for (let row = start, at = 0; row < end; row++, at += dualWords) {
        if (data.weight?.[row] === 0) continue
        order[count++] = row
        const bend = own[at + 2]
        const bound = own[at + 3]
        const violation = Math.max(0, 1 - Math.sign(bound) * (scores[row - start] + weights[d]))
        primal += bend > 0 ? violation ** 2 / (2 * bend) : Math.abs(bound) * violation
      }

      for (let j = 0; j <= d; j++) {
        proposal[j] = momentum * (w[j] - proposal[j])
        weights[j] += proposal[j]
      }
      // Rows that are set aside leave their visits to the others.
      const machine = { ...memory, kept, share }
      const orders = word(seed, orderStream, iteration, output * splits + split)
      for (let visits = sweeps * count, sweep = 0, most = Number.POSITIVE_INFINITY; visits > 0 && most > 1e-9; sweep++) {
        visits -= count
        count = kernels.sweep(rows, machine, count, { most, least: 0, seed: orders + sweep })
        most = memory.largest[0]
      }
      for (let j = 0; j <= d; j++) proposal[j] = weights[j] - proposal[j]
      return { primal: primal / allSplits, dual: dualObjective({ kept: own, weights: nothing, share: 0 }) / allSplits, weights: proposal }
    },
    /** ½|w|², with the intercept as a weight. */
    penaltyOf: (w: Float64Array): number => dualObjective({ kept: nothing, weights: w, share }),
    /** The multipliers, for a checkpoint. */
    saved: (): State => opened,
  }
}
