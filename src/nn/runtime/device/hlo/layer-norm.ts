import { upTo } from '../../../../base/up-to.ts'
import type { Lowerings } from '../../lower.ts'
import type { HloBuilder } from './builder.ts'

/** The gradient of the gain sums over the rows. Barriers keep only two numbers of each row, because XLA would store all normalised rows. */
export function layerNormRules(hlo: HloBuilder): Lowerings {
  const kept = (x: string): string => hlo.op('optimization_barrier', [x])
  return {
    layerNormGainGradient({ inputs: [x, upstream], attrs: { epsilon } }) {
      const shape = hlo.shapeOf(x)
      const meanOf = (values: string): string => kept(hlo.times(1 / shape.at(-1)!, hlo.reduce('add', values, [-1], true)))
      const mean = meanOf(x)
      const centred = hlo.sub(x, mean)
      const variance = hlo.isNarrow(x)
        ? hlo.each('abs', [hlo.sub(meanOf(hlo.mul(x, x)), hlo.mul(mean, mean))])
        : meanOf(hlo.mul(centred, centred))
      const scale = hlo.op('rsqrt', [hlo.add(variance, hlo.scalar(epsilon))])
      return hlo.reduce('add', hlo.mul(hlo.mul(centred, scale), upstream), upTo(shape.length - 1))
    },
  }
}
