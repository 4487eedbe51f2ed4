import type { F32, NumericArray } from '../../base/memory/dtype.ts'
import { gradientPrefix, parameterPrefix } from '../../nn/graph/graph.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import { nextPrefix } from '../../nn/runtime/device/hlo/signature.ts'
import type { Mirror } from '../../nn/runtime/device/mirror.ts'
import type { TrainBuffers } from '../buffers/buffers.ts'
import { viewsByName } from '../parameters/layout.ts'
import { kindsOf, type UpdatedRange } from './packs.ts'
import { updateInputs } from './update-graph.ts'

/** The flat arrays that an update reads and writes. */
export interface UpdatedFlats extends Pick<TrainBuffers, 'parameters' | 'gradients' | 'slots'> {
  readonly anchor?: F32 | undefined
}

/** The arrays to which an `updateGraph` is bound. */
export class UpdateArrays {
  readonly named: Readonly<Record<string, NumericArray>>
  readonly #optimizer: OptimizerSpec
  /** The learning rate, and the bias corrections of both moments. */
  readonly #numbers = Float32Array.of(0, 1, 1)

  constructor(
    mirror: Mirror,
    ranges: readonly UpdatedRange[],
    { parameters, gradients, slots, anchor }: UpdatedFlats,
    optimizer: OptimizerSpec,
  ) {
    const kinds = ranges.filter(({ parts }) => parts).map((pack) => [updateInputs.kinds + pack.name, kindsOf(pack)] as const)
    for (const [, values] of kinds) mirror.keep(values)
    const flats = [
      ...['', nextPrefix].flatMap((next) => [
        viewsByName({ ranges }, parameters, next + parameterPrefix),
        ...slots.map((slot, at) => viewsByName({ ranges }, slot, next + updateInputs.slot(at))),
      ]),
      viewsByName({ ranges }, gradients, gradientPrefix),
      anchor && viewsByName({ ranges }, anchor, updateInputs.anchor),
    ]
    this.named = Object.assign({ [updateInputs.numbers]: this.#numbers }, Object.fromEntries(kinds), ...flats)
    this.#optimizer = optimizer
  }

  /** @param count - The number of the update, from 1 */
  prepare(rate: number, count: number): void {
    const optimizer = this.#optimizer
    this.#numbers[0] = rate
    if ('beta1' in optimizer) this.#numbers.set([1 / (1 - optimizer.beta1 ** count), 1 / Math.sqrt(1 - optimizer.beta2 ** count)], 1)
  }
}
