/** Instructions that compute on flat arrays. */
import type { Request } from '../../../fabric/communicator.ts'
import type { RankTask } from '../../../fabric/launch.ts'
import type { F32, NumericArray } from '../../../base/memory/dtype.ts'
import { edgePrefix } from '../../../nn/graph/graph.ts'
import type { DeviceAlgebra } from '../../device/device-algebra.ts'
import type { ParameterRange } from '../../parameters/layout.ts'
import type { Exchanges } from '../exchanges.ts'
import { clipGradient, clipNorm, clipValues, squaresOf } from '../../parameters/clip-gradient.ts'
import { array, atLeast, like, optional, word } from './fields.ts'
import type { InstructionRule, ShortForm, TimedRank, WorkingRank } from './rule.ts'

/** A constant, a multiple of this rank's fraction of the global batch, a multiple of the learning rate, or `falling / (step + 1)^power`. */
export type Factor = number | { readonly share: number } | { readonly rate: number } | { readonly falling: number; readonly power: number }

const factorNames = ['share', 'rate', 'falling']
const isFactor = (value: unknown): boolean =>
  typeof value === 'number' || (typeof value === 'object' && value !== null && factorNames.includes(Object.keys(value)[0] as string))
const factor = like('a number, { share }, { rate } or { falling, power }', isFactor)

/** into = Σ factor·array, element by element. */
export interface Combine {
  readonly do: 'combine'
  readonly into: string
  readonly terms: readonly (readonly [Factor, string])[]
  readonly ago?: number
  /** Writes only if the L2 distance between the single term and `into` exceeds this threshold. */
  readonly beyond?: Factor
  /** Changes only running statistics, such as those of a batch norm. */
  readonly only?: 'statistics'
}

export const combine: InstructionRule<Combine, WorkingRank> = {
  fields: {
    into: array,
    terms: {
      expected: () => '[[factor, array], …]',
      accepts: (value, of) =>
        Array.isArray(value) &&
        value.every((term) => Array.isArray(term) && term.length === 2 && isFactor(term[0]) && array.accepts(term[1], of)),
    },
    ago: optional(atLeast(0)),
    beyond: optional(factor),
    only: optional(word('statistics')),
  },
  activity: 'compute',
  perform({ into, terms, ago, beyond, only }, rank) {
    const { kernels, news } = rank
    const target = rank.elements(into, ago)
    const sources = terms.map(([, name]) => rank.elements(name, ago))
    const factors = terms.map(([each]) => rank.factor(each))
    if (rank.algebra) {
      const parts = into.startsWith(edgePrefix) ? [{ offset: 0, length: target.length }] : rangesOf(rank, only && 'statistic')
      return rank.algebra.combine(target, sources, factors, parts)
    }
    if (beyond !== undefined) {
      const [source] = sources as [Float32Array]
      const { dot } = kernels
      news.delete(into)
      const squared = dot(source, source) - 2 * dot(source, target) + dot(target, target)
      if (Math.sqrt(Math.max(0, squared)) <= rank.factor(beyond)) return
    }
    news.add(into)
    // If `into` is among the terms, it starts the sum, because it is overwritten. Otherwise the first term does.
    const own = terms.findIndex(([, name]) => name === into)
    const first = Math.max(0, own)
    const addUp = (target: F32, sources: readonly F32[]): void => {
      if (own < 0) kernels.copy(sources[first] as F32, target)
      if (factors[first] !== 1) kernels.scale(factors[first] as number, target)
      for (const [n, source] of sources.entries()) if (n !== first) kernels.axpy(factors[n] as number, source, target)
    }
    if (only === undefined) return addUp(target, sources)
    for (const { offset, length } of rangesOf(rank, 'statistic')) {
      const part = (flat: F32): F32 => flat.subarray(offset, offset + length)
      addUp(part(target), sources.map(part))
    }
  },
  charge({ into, terms, only, beyond }, rank) {
    const passes = terms.length + (beyond === undefined ? 0 : 3)
    return only === undefined ? ['add', passes * rank.array(into).length] : undefined
  },
}

/** The parameters that are updated in one way (default: in any). */
function rangesOf({ job }: WorkingRank, way?: ParameterRange['update']): ParameterRange[] {
  return job.layout.ranges.filter(({ update, length }) => length > 0 && (way ? update === way : update !== 'nothing'))
}

function* clipOnDevice(rank: WorkingRank, algebra: DeviceAlgebra): RankTask {
  const { gradClipNorm, gradClipValue } = rank.job
  if ((gradClipNorm ?? gradClipValue) === undefined) return
  const gradient = rank.flat('gradients')
  const ranges = rangesOf(rank, 'optimizer')
  yield algebra.measure(gradient, ranges, rank.sharesNorm ? rank.ownRanges : ranges, rank.job)
  if (rank.sharesNorm) yield sumSquares({ exchanges: rank.exchanges, sums: algebra.squares })
  if (gradClipNorm !== undefined) yield algebra.shrink(gradient, ranges, gradClipNorm)
}

/** Clips a sharded gradient by its global norm, in which every parameter counts once. */
function* clipTogether(rank: WorkingRank): RankTask {
  if (rank.algebra) return yield* clipOnDevice(rank, rank.algebra)
  const { kernels, job, sums } = rank
  const { ranges } = job.layout
  const gradient = rank.flat('gradients')
  clipValues(kernels, gradient, ranges, job)
  sums[0] = squaresOf(kernels, gradient, rank.ownRanges)
  yield sumSquares(rank)
  clipNorm(kernels, gradient, ranges, job.gradClipNorm as number, sums[0])
}

function* simulateClipping(_: unknown, rank: TimedRank): RankTask {
  if (rank.sharesNorm) yield sumSquares(rank)
}

function* updateTogether(rank: WorkingRank): RankTask {
  yield* clipTogether(rank)
  yield* rank.update() ?? []
}

function sumSquares({ exchanges, sums }: { readonly exchanges: Exchanges; readonly sums: NumericArray }): Request {
  return exchanges.comm.start({ kind: 'allReduce', data: sums, op: 'sum' }, { waitsAtOnce: true, phase: 'norm' })
}

/** Multiplies a buffer by this rank's share of the global batch, so that the sum over the ranks is the weighted mean. */
export interface Weigh {
  readonly do: 'weigh'
  readonly buffer: string
}

export const weigh: ShortForm<Weigh> = {
  fields: { buffer: array },
  activity: 'compute',
  standsFor: ({ buffer }) => [{ do: 'combine', into: buffer, terms: [[{ share: 1 }, buffer]] }],
}

/** Clips the gradient if the job asks for it. `update` clips, too, so this is needed only if the gradient is used before. */
export interface Clip {
  readonly do: 'clip'
}

export const clip: InstructionRule<Clip, WorkingRank> = {
  fields: {},
  activity: 'compute',
  perform(_, rank) {
    if (rank.algebra) return clipOnDevice(rank, rank.algebra)
    if (rank.sharesNorm) return clipTogether(rank)
    clipGradient(rank.kernels, rank.flat('gradients'), rank.job.layout, rank.job)
  },
  simulated: simulateClipping,
}

/** Clips the gradient if the job asks for it, and applies the optimiser to the replica. */
export interface Update {
  readonly do: 'update'
}

export const update: InstructionRule<Update, WorkingRank> = {
  fields: {},
  activity: 'compute',
  perform(_, rank) {
    rank.exchanges.requireJoined('update')
    if (rank.sharesNorm) return updateTogether(rank)
    return rank.update()
  },
  checked: (_, { exchanges }) => exchanges.requireJoined('update'),
  simulated: simulateClipping,
  charge: (_, { job }) => ['update', job.layout.length],
}
