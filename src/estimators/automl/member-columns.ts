import type { OnnxBuilder } from '../../base/files/onnx.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { makeDataset } from '../../data/make-dataset.ts'
import { remembered } from '../../data/preprocessing/remembered.ts'
import { keepFeatures, lowerKept } from '../../data/preprocessing/selection/keep-columns.ts'
import type { Lowered } from '../form.ts'
import type { Rows } from '../matrix.ts'
import { MetaEstimator, type Parts } from '../meta-estimator.ts'
import type { Seen } from '../seen.ts'

/** Ascending ranges of columns. */
export type ColumnRanges = readonly (readonly [start: number, count: number])[]

const positionsOf = remembered((ranges: ColumnRanges) => ranges.flatMap(([start, count]) => upTo(count).map((at) => start + at)))

/**
 * Picks the columns of one member from the preprocessing that an ensemble shares. Unlike a `ColumnTransformer`, it keeps sparse rows
 * sparse, and saves no names, of which a text has thousands.
 */
export class MemberColumns extends MetaEstimator<{ readonly ranges?: ColumnRanges }, null> {
  override readonly takes = 'codes and gaps'
  protected readonly task = 'nothing'

  constructor(options: { readonly ranges?: ColumnRanges } = {}) {
    super({ ranges: [] }, options)
  }

  static ofFitted(ranges: ColumnRanges, seen: Seen): MemberColumns {
    return new MemberColumns({ ranges }).keep({ members: [], facts: null }, seen)
  }

  protected async fitParts(): Promise<Parts<null>> {
    return { members: [], facts: null }
  }

  transform(x: Rows): Dataset {
    const { name, features, normalize } = this.rowsOf(x)
    return makeDataset({ name, normalize, features: keepFeatures(features, positionsOf(this.options.ranges), name) })
  }

  override lower(onnx: OnnxBuilder, x: string): Lowered {
    const kept = positionsOf(this.options.ranges)
    return { values: lowerKept(onnx, x, kept), columns: kept.length }
  }
}
