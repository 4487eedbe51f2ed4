import { upTo } from '../../base/up-to.ts'
import { type Planner, sharesOf, type Stage } from './plan.ts'

/** A pipeline for the first layers of the network, on a given number of machines. */
interface Pipeline {
  /** The time per batch of the slowest stage or transfer between stages, in seconds. */
  readonly slowest: number
  readonly stages: readonly Stage[]
}

/**
 * The partitioner of PipeDream splits the layers into stages so that the slowest stage is as fast as possible. A stage runs on one machine,
 * or on several that take turns with its batches. The best pipeline on M machines ends with a stage on m machines, which follows the best
 * pipeline for the remaining layers and machines:
 *
 *   T(i … j, m) = 1/m · max(Σ T_l, 2(m − 1) Σ |w_l| / B)
 *   A(j, M)     = min(T(0 … j, M), min over s, m of max(A(s, M − m), 2a_s / B, T(s … j, m)))
 *
 * @see Narayanan et al., PipeDream: generalized pipeline parallelism for DNN training, SOSP 2019, section 3.1
 */
export const pdream: Planner = (layers, { workers, operationsPerS, bandwidthBytesPerS }) => {
  const sums = [{ seconds: 0, weights: 0 }]
  for (const { forward, backward, weightBytes } of layers) {
    const { seconds, weights } = sums.at(-1) as (typeof sums)[number]
    sums.push({ seconds: seconds + (forward + backward) / operationsPerS, weights: weights + weightBytes })
  }
  const stageSeconds = ({ start, end, machines }: Stage): number => {
    const [before, all] = [sums[start], sums[end]] as [(typeof sums)[number], (typeof sums)[number]]
    const exchange = (2 * (machines - 1) * (all.weights - before.weights)) / bandwidthBytesPerS
    return Math.max(all.seconds - before.seconds, exchange) / machines
  }
  const alone = (end: number, machines: number): Pipeline => {
    const stage = { start: 0, end, machines }
    return { slowest: stageSeconds(stage), stages: [stage] }
  }
  /** `best[j - 1][m - 1]` is the best pipeline for the first j layers on m machines. */
  const best: Pipeline[][] = []
  for (let end = 1; end <= layers.length; end++) {
    const row = upTo(workers).map((rank) => {
      let found = alone(end, rank + 1)
      for (let start = 1; start < end; start++) {
        const boundary = (2 * layers[start].inputBytes) / bandwidthBytesPerS
        for (let machines = 1; machines <= rank; machines++) {
          const before = best[start - 1]?.[rank - machines]
          const stage = { start, end, machines }
          const slowest = Math.max(before.slowest, boundary, stageSeconds(stage))
          if (slowest < found.slowest) found = { slowest, stages: [...before.stages, stage] }
        }
      }
      return found
    })
    best.push(row)
  }
  const { slowest, stages } = (best.at(-1) as Pipeline[]).at(-1) as Pipeline
  return { layers: sharesOf(layers, stages), cost: slowest, rowsOnlyCost: alone(layers.length, workers).slowest, unit: 'seconds' }
}
