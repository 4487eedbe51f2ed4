/** How the parameters of a rank get their first values, and how their last values return to the driver. */
import type { F32 } from '../../base/memory/dtype.ts'
import { parameterPrefix } from '../../nn/graph/graph.ts'
import { initialiseOne } from '../../nn/initialise.ts'
import { parameterLength } from '../../nn/parameter.ts'
import type { TrainBuffers } from '../buffers/buffers.ts'
import type { TrainJob } from '../job/job.ts'
import { isApart, type ParameterRange, viewsByName } from '../parameters/layout.ts'
import type { ParameterShard } from '../sharding/parameter-shard.ts'
import { WeightFiles } from './weight-files.ts'
import type { RankMemory } from './trainer-parts.ts'

/**
 * Initialises the parameters, randomly or from given values. A rank of a sharded model draws or reads only the span of its parts.
 * @returns those that are apart from the flat buffers
 */
export function setParameters(job: TrainJob, shard: ParameterShard, { parameters, scored }: TrainBuffers): RankMemory['frozen'] {
  const { initial, stored, model, program, seed } = job
  const views = shard.isWhole ? viewsByName(shard.whole, parameters) : undefined
  const apart = shard.whole.ranges.filter((range) => isApart(range, shard.whole))
  using files = new WeightFiles(stored?.isLocal === true)
  for (const [row, spec] of [...model.parameters, ...(program.ownParameters ?? [])].entries()) {
    const [start, end] = shard.spanOf(spec.name)
    if (start === end || apart.some(({ name }) => name === spec.name)) continue
    const values = views?.[spec.name] ?? scored.subarray(0, parameterLength(spec))
    const [given, place] = [initial?.[spec.name], stored?.initial[spec.name]]
    if (place) files.read(place, start, values.subarray(start, end))
    else if (given) values.set(given)
    else initialiseOne(spec, row, seed, values, [start, end])
    if (!views) shard.take(spec.name, values, parameters)
  }
  const valuesOf = ({ name, length }: ParameterRange) =>
    stored?.initial[name] ? files.view(stored.initial[name], length) : (initial![name] as F32)
  return Object.fromEntries(apart.map((range) => [parameterPrefix + range.name, valuesOf(range)]))
}

/** Writes this rank's parts of a large model to the driver's file. Those of a small model are returned, for the result. */
export function handOver(
  { job: { stored }, shard, buffers }: RankMemory,
  kind: 'trained' | 'best',
  own: F32,
): { readonly parameters?: F32 } {
  if (stored === undefined) return { parameters: shard.handOver(own) }
  using files = new WeightFiles(stored.isLocal)
  for (const [name, place] of Object.entries(stored[kind]!))
    shard.eachOwnBlock(name, own, buffers.scored, (first, values) => files.write(place, first, values))
  files.flush()
  return {}
}
