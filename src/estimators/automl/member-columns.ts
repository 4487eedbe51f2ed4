import { ConfigError } from '../../base/errors.ts'
import type { OnnxBuilder } from '../../base/files/onnx.ts'
import { upTo } from '../../base/up-to.ts'
import type { Dataset } from '../../data/dataset.ts'
import { type Fitted, outputNames, widthsBehind } from '../../data/preprocessing/fitted.ts'
import { keepColumns, lowerKept } from '../../data/preprocessing/selection/keep-columns.ts'
import type { Lowered } from '../form.ts'
import type { Labelled, Rows } from '../matrix.ts'
import { MetaEstimator, type Parts } from '../meta-estimator.ts'

/** `parts` has the ascending numbers of the parts to pick. Their widths change if the model is fitted again on other rows. */
type Options = { readonly parts?: readonly number[] }

/**
 * Picks the columns of one member from the preprocessing that an ensemble shares. Unlike a `ColumnTransformer`, it keeps sparse rows
 * sparse, and saves no names, of which a text has thousands.
 */
export class MemberColumns extends MetaEstimator<Options, readonly number[]> {
  override readonly takes = 'codes and gaps'
  protected readonly task = 'nothing'

  constructor(options: Options = {}) {
    super({ parts: [] }, options)
  }

  /** Fits this step to the output of a transformer. */
  after(fitted: Fitted): this {
    const [names, { dtype }] = [outputNames(fitted), fitted]
    return this.keep(this.#positionsIn(names), { width: names.length, classes: [], ...(dtype === 'float64' && { dtype }) })
  }

  protected async fitParts({ data }: Labelled): Promise<Parts<readonly number[]>> {
    return this.#positionsIn(data.featureNames)
  }

  transform(x: Rows): Dataset {
    return keepColumns(this.rowsOf(x), this.model.facts)
  }

  override lower(onnx: OnnxBuilder, x: string): Lowered {
    return { values: lowerKept(onnx, x, this.model.facts), columns: this.model.facts.length }
  }

  #positionsIn(names: readonly string[] = []): Parts<readonly number[]> {
    const widths = widthsBehind.get(names)
    if (!widths) throw new ConfigError('autofit: a member cannot be fitted without its preprocessing (fit the whole model)')
    const isKept = widths.flatMap((width, part) => new Array<boolean>(width).fill(this.options.parts.includes(part)))
    return { members: [], facts: upTo(names.length).filter((at) => isKept[at]) }
  }
}
