import type { Codec } from './codec.ts'
import { type Levels, levels } from './levels.ts'
import type { LowRank } from './low-rank.ts'
import { natural } from './natural.ts'
import { signs } from './signs.ts'
import { type TopK, topK } from './top-k.ts'

/** A codec and its settings, as plain data. */
export type CodecSpec = GatheredSpec | LowRankSpec

/** A codec whose codes must be decoded before they are summed. */
export type GatheredSpec = (
  | { readonly kind: 'natural' }
  | { readonly kind: 'signs' }
  | ({ readonly kind: 'levels' } & Levels)
  | ({ readonly kind: 'top-k' } & TopK)
) &
  Remembers & {
    /** The sum is compressed with the same codec, on any number of workers. `error` names the array for its error feedback. */
    readonly server?: { readonly error?: string }
    /**
     * Each worker applies the momentum of SGD before it adds `error`, and the update applies none (Lin et al. 2018). The gradients must not
     * be clipped.
     */
    readonly correctsMomentum?: boolean
  }

/** A codec whose codes an all-reduce can sum directly. */
export type LowRankSpec = { readonly kind: 'low-rank' } & LowRank & Remembers

/** Error feedback: e ← (g + e) − decode(encode(g + e)). */
interface Remembers {
  /** The declared array that holds e. Every rank saves its own in checkpoints. */
  readonly error?: string
}

/** The codecs with gathered codes, by name. To add one, write its file and list it here. */
export const codecs: Readonly<Record<GatheredSpec['kind'], Codec<never>>> = { natural, signs, levels, 'top-k': topK }

/** Whether each rank sums one block. Two ranks would save nothing, and a sum of sparse gradients is as long as its terms together. */
export function sumsInBlocks(spec: CodecSpec, size: number): boolean {
  return spec.kind !== 'low-rank' && (spec.server !== undefined || (size > 2 && spec.kind !== 'top-k'))
}

/** The codec for the sum of a block. Unless `server` asks for the same codec, it is unbiased, and adds little noise to that of the terms. */
export function replySpec(spec: GatheredSpec): GatheredSpec {
  if (spec.server || spec.kind === 'natural') return spec
  return { kind: 'levels', bits: spec.kind === 'levels' && spec.bits > 2 ? 8 : 4, top: 'largest' }
}

/** The declared arrays with compression errors. They differ between ranks, and their sum over all ranks is the unsent gradient. */
export function errorArrays(spec: CodecSpec): string[] {
  return [spec.error, spec.kind === 'low-rank' ? undefined : spec.server?.error].filter((name) => name !== undefined)
}

export const correctsMomentum = (spec: CodecSpec): boolean => spec.kind !== 'low-rank' && spec.correctsMomentum === true

/** The valid codecs, for error messages. */
export const codecForms =
  "{ kind: 'natural' }, { kind: 'signs' }, { kind: 'levels', bits: 2, 4 or 8, top: 'length' or 'largest' }, { kind: 'top-k', share: above 0, at most 1 } " +
  "or { kind: 'low-rank', rank: an integer, basis: a declared array }, each optionally with error: a declared array, which correctsMomentum needs"

/** @param arrays - The arrays that the Program declares */
export function isCodecSpec(value: unknown, arrays: readonly string[]): value is CodecSpec {
  const { kind, error, server, ...own } = (value ?? {}) as Readonly<Record<string, unknown>>
  const isArray = (name: unknown): boolean => arrays.includes(name as string)
  const isArrayOrNone = (name: unknown): boolean => name === undefined || isArray(name)
  const fits: Readonly<Record<CodecSpec['kind'], () => boolean>> = {
    natural: () => true,
    signs: () => true,
    levels: () => [2, 4, 8].includes(own['bits'] as number) && ['length', 'largest'].includes(own['top'] as string),
    'top-k': () => typeof own['share'] === 'number' && own['share'] > 0 && own['share'] <= 1,
    'low-rank': () => Number.isInteger(own['rank']) && (own['rank'] as number) > 0 && isArray(own['basis']) && server === undefined,
  }
  if (typeof kind !== 'string' || !Object.hasOwn(fits, kind) || !fits[kind as CodecSpec['kind']]()) return false
  if (own['correctsMomentum'] && (kind === 'low-rank' || error === undefined)) return false
  return isArrayOrNone(error) && (server === undefined || isArrayOrNone((server as GatheredSpec['server'])?.error))
}
