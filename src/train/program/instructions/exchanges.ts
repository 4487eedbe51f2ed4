/** Sums, messages and meetings of ranks. */
import { type AllReduceAlgorithm, allReduceAlgorithms, blockRange } from '../../../fabric/communicator.ts'
import { ConfigError } from '../../../errors.ts'
import type { RankTask } from '../../../fabric/launch.ts'
import type { NumericArray, F32 } from '../../../memory/dtype.ts'
import { type CodecSpec, codecForms, isCodecSpec } from '../../compression/table.ts'
import { array, atLeast, bucket, flag, isWhole, like, names, optional, text, word, wordOf } from './fields.ts'
import { type AnyRank, exchange, type InstructionRule, nothing } from './rule.ts'

/** Broadcasts a buffer from rank 0. */
export interface Broadcast {
  readonly do: 'broadcast'
  readonly buffer: string
}

export const broadcast: InstructionRule<Broadcast> = exchange({
  fields: { buffer: array },
  *perform({ buffer }, rank) {
    yield rank.exchanges.comm.start({ kind: 'broadcast', data: rank.array(buffer), root: 0 }, { waitsAtOnce: true })
  },
})

/** Sums a buffer over the ranks, in place. */
export interface AllReduce {
  readonly do: 'allReduce'
  readonly buffer: string
  /** One bucket of the layout only. */
  readonly bucket?: number
  readonly algorithm: AllReduceAlgorithm
  /** The rank goes on meanwhile, until `join`. */
  readonly overlap?: boolean
  /** Over the ranks of this rank's part of a declared grouping only. */
  readonly over?: string
  /** Sends codes; what is summed is what they decode to, in rank order, the same on every rank. The tail travels as it is. */
  readonly codec?: CodecSpec
  readonly ago?: number
}

const summed: InstructionRule<AllReduce> = exchange({
  fields: {
    buffer: array,
    bucket: optional(bucket),
    algorithm: word(...allReduceAlgorithms),
    overlap: optional(flag),
    over: optional(wordOf(({ groups }) => groups)),
    codec: optional({ expected: () => codecForms, accepts: (value, { own }) => isCodecSpec(value, own) }),
    ago: optional(atLeast(0)),
  },
  // How gradients are summed does not change what is learned, unless they are coded.
  learned: ({ buffer, codec }) => (buffer === 'gradients' ? codec && { codec } : `sum ${buffer}`),
  *perform({ buffer, bucket, algorithm, overlap, over, codec, ago }, rank) {
    const { exchanges } = rank
    if (codec && bucket !== undefined && exchanges.lastBucket > 0)
      throw new ConfigError('allReduce: codes are of all layers at once — expected a codec or a bucket, got both')
    if (bucket === undefined || bucket === exchanges.lastBucket) rank.beforeSum(buffer)
    // The thread beside the rank sums gradients over all ranks; anything else is under way from here.
    const isItsWork = buffer === 'gradients' && over === undefined && codec === undefined
    if (overlap && isItsWork && rank.overlap) return rank.overlap.post(bucket ?? 0)
    const comm = exchanges.among(over)
    const data = rank.array(buffer, { bucket, ago })
    if (codec && rank.coded) return yield* rank.coded.sum(comm, codec, data as F32, algorithm)
    const request = comm.start({ kind: 'allReduce', data, op: 'sum', algorithm }, { waitsAtOnce: !overlap, phase: buffer })
    if (overlap) exchanges.pending.push(request)
    else yield request
  },
})

export const allReduce: InstructionRule<AllReduce> = {
  ...summed,
  *simulated(instruction, rank) {
    const { handOver = 0 } = rank.costs
    const overlap = instruction.overlap === true && handOver !== 'none'
    if (overlap) rank.spend(handOver)
    yield* summed.perform({ ...instruction, overlap }, rank) as RankTask
  },
}

/** Puts together what every rank has a part of, in rank order. */
export interface AllGather extends InParts {
  readonly do: 'allGather'
}

interface InParts {
  readonly from: string
  readonly into: string
  readonly over: string
  /** Elements that stay together, those of a row: parts are equal, the first ones larger by a row where they must be. */
  readonly width?: number
  /** Or the elements of each part. */
  readonly lengths?: readonly number[]
  /** The parameter that is dealt out: a flat array has this rank's part of it. */
  readonly parameter?: string
}

const inParts = {
  from: array,
  into: array,
  over: wordOf(({ groups }) => groups),
  width: optional(atLeast(1)),
  lengths: optional(like('an array of lengths', (value) => Array.isArray(value) && value.every((each) => isWhole(each, 0)))),
  parameter: optional(text),
}

export const allGather: InstructionRule<AllGather> = exchange({
  fields: inParts,
  *perform(instruction, rank) {
    const { from, into, parameter } = instruction
    const comm = rank.exchanges.among(instruction.over)
    const { whole, lengths } = wholeOf(rank.array(into), instruction, comm.size)
    const data = partIn(rank, from, instruction, lengths[comm.rank]!)
    yield comm.start({ kind: 'allGather', data, into: whole, lengths }, { waitsAtOnce: true, phase: parameter === undefined ? into : from })
  },
})

/** Sums an array over the ranks and hands each its part: the way back of `allGather`. `from` is scratch afterwards. */
export interface ReduceScatter extends InParts {
  readonly do: 'reduceScatter'
}

export const reduceScatter: InstructionRule<ReduceScatter> = exchange({
  fields: inParts,
  *perform(instruction, rank) {
    const { from, into } = instruction
    const comm = rank.exchanges.among(instruction.over)
    const { whole, lengths } = wholeOf(rank.array(from), instruction, comm.size)
    const part = partIn(rank, into, instruction, lengths[comm.rank]!)
    yield comm.start({ kind: 'reduceScatter', data: whole, into: part, op: 'sum', lengths }, { waitsAtOnce: true, phase: into })
  },
})

/** An array that has room for all parts, and the elements of each. */
function wholeOf(whole: NumericArray, { width = 1, lengths }: InParts, ranks: number) {
  if (lengths) return { whole: whole.subarray(0, sumOf(lengths)) as NumericArray, lengths }
  const each = Array.from({ length: ranks }, (_, rank) => {
    const { start, end } = blockRange(whole.length / width, ranks, rank)
    return width * (end - start)
  })
  return { whole, lengths: each }
}

function partIn(rank: AnyRank, name: string, { parameter }: InParts, length: number): NumericArray {
  const values = rank.array(name)
  if (parameter === undefined) return values
  const offset = rank.rangeOf?.(parameter).offset ?? 0
  return values.subarray(offset, offset + length) as NumericArray
}

const sumOf = (lengths: readonly number[]): number => lengths.reduce((sum, length) => sum + length, 0)

/** Until every overlapped exchange has completed, and every message from a flat array has gone. */
export interface Join {
  readonly do: 'join'
}

export const join: InstructionRule<Join> = exchange({
  fields: {},
  learned: nothing,
  *perform(_, { overlap, exchanges }) {
    if (overlap) yield overlap.join()
    yield* exchanges.joined()
  },
})

export interface Barrier {
  readonly do: 'barrier'
}

export const barrier: InstructionRule<Barrier> = exchange({
  fields: {},
  learned: nothing,
  *perform(_, { exchanges }) {
    yield exchanges.comm.start({ kind: 'barrier' }, { waitsAtOnce: true })
  },
})

/** Hands values of a frame to another rank, without waiting for it: a frame is not begun again before they have gone. */
export interface Send {
  readonly do: 'send'
  readonly values: readonly string[]
  readonly to: number
  /** Only these elements, from the first to before the last: some rows of what the receiver has no more of, or more. */
  readonly part?: readonly [start: number, end: number]
  readonly ago?: number
  /** On both ends: an array that its last `combine` left as it was is not sent again; the receiver keeps what it has. */
  readonly news?: boolean
}

const partOfArray = optional(
  like('start and end of some elements', (value) => Array.isArray(value) && value.length === 2 && value.every((each) => isWhole(each, 0))),
)

export const send: InstructionRule<Send> = exchange({
  fields: { values: names, to: atLeast(0), part: partOfArray, ago: optional(atLeast(0)), news: optional(flag) },
  perform({ values, to, part = [0], ago = 0, news }, rank) {
    const { exchanges } = rank
    const { comm, newsTag } = exchanges
    for (const name of values) {
      const data = rank.array(name, { ago }).subarray(...part) as NumericArray
      const isNews = news !== true || rank.isNews(name)
      const requests = exchanges.underWay(name, ago)
      if (news) requests.push(comm.start({ kind: 'send', data: isNews ? yes : no, to, tag: newsTag }, { phase: 'news' }))
      if (isNews) requests.push(comm.start({ kind: 'send', data, to, tag: exchanges.tagOf(name) }, { phase: 'edges' }))
    }
  },
})

const yes = Int32Array.of(1)
const no = Int32Array.of(0)

export interface Receive {
  readonly do: 'recv'
  readonly values: readonly string[]
  readonly from: number
  readonly part?: readonly [start: number, end: number]
  readonly ago?: number
  readonly news?: boolean
}

export const recv: InstructionRule<Receive> = exchange({
  fields: { values: names, from: atLeast(0), part: partOfArray, ago: optional(atLeast(0)), news: optional(flag) },
  *perform({ values, from, part = [0], ago, news }, rank) {
    const { exchanges } = rank
    const { comm, newsTag, word } = exchanges
    for (const name of values) {
      if (news) yield comm.start({ kind: 'recv', into: word, from, tag: newsTag }, { phase: 'news' })
      if (news && word[0] === 0) continue
      const into = rank.array(name, { ago }).subarray(...part) as NumericArray
      yield comm.start({ kind: 'recv', into, from, tag: exchanges.tagOf(name) }, { phase: 'edges' })
    }
  },
})
