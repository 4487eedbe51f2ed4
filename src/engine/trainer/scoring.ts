import { paddingOf } from '../../data/dataset.ts'
import type { RankTask } from '../../fabric/launch.ts'
import { parameterPrefix } from '../../nn/graph/graph.ts'
import type { NumericArray, F32 } from '../../base/memory/dtype.ts'
import { compileByLength } from '../../nn/compile-by-length.ts'
import { type Model, modelFromJSON } from '../../nn/model.ts'
import { evaluationGraph } from '../../nn/training-graph.ts'
import { compile } from '../../nn/runtime/compile.ts'
import type { Bound, Executable } from '../../nn/runtime/executable.ts'
import { type ParameterRange, viewsByName } from '../parameters/layout.ts'
import { valuesFor } from '../buffers/pieces.ts'
import type { ScoringUnit } from '../sharding/scoring-units.ts'
import type { RankMemory } from './trainer-parts.ts'

/** The evaluation graph, or one unit of it. It is bound to this rank's parameters and to those in `scored`. */
interface Scorer extends Pick<ScoringUnit, 'places'> {
  /** @param copy - Whether it reads the parameters in `scored` @param batch - The index among the batches in flight */
  run(copy: boolean, batch: number): Promise<void>
}

/** Scores batches: with the whole model, or unit by unit. */
export interface Scoring {
  /** The units in execution order. The last one writes the loss and the tally. */
  readonly units: readonly Scorer[]
  /** The number of batches that a unit processes before the next unit runs. */
  readonly batchesAtOnce: number
  /** Σ w·ℓ of the last batch. */
  readonly loss: F32
}

/** Compiles and binds the evaluation graph, or its units. */
export function* openScoring({ job, shard, buffers, frozen, staging, carried, handedOn, device }: RankMemory): RankTask<Scoring> {
  const { features, target, weight, rows } = staging.evaluation
  const loss = buffers.scalars.subarray(1, 2)
  const batch = { [Object.keys(job.model.inputs)[0] as string]: features, target, weight }
  const shared = { ...frozen, ...batch, loss, tally: buffers.tally, ...carried.evaluation.arrays(0, rows.length, rows.length) }

  function scorerOf(places: readonly ParameterRange[], executable: Executable): Scorer {
    const bind = (flat: F32, values: Readonly<Record<string, NumericArray>>): Bound =>
      executable.bind({ ...viewsByName({ ranges: places }, flat, parameterPrefix), ...shared, ...valuesFor(executable, values) })
    const replica = shard.isWhole ? bind(buffers.parameters, {}) : undefined
    const copies = handedOn.map((values) => bind(buffers.scored, values))
    return { places, run: (copy, n) => (copy || replica === undefined ? (copies[n % copies.length] as Bound) : replica).run() }
  }

  const options = { batchSize: rows.length, intraOpThreads: job.intraOpThreads, plan: job.driverPlan, ...device?.compiling() }
  const units: Scorer[] = []
  if (job.scoringUnits === undefined) {
    const graphOf = (each: Model) => evaluationGraph(each, job.loss, job.metric)
    const whole = (yield compileByLength(modelFromJSON(job.model), graphOf, paddingOf(job.rows.visits), options)) as Executable
    units.push(scorerOf(shard.whole.ranges, whole))
  } else
    for (const { graph, places } of job.scoringUnits)
      units.push(scorerOf(places, (yield compile(graph, { ...options, arena: 'shared' })) as Executable))
  return { units, batchesAtOnce: units.length > 1 ? handedOn.length : Number.POSITIVE_INFINITY, loss }
}
