import type { Codec } from './codec.ts'
import { type Levels, levels } from './levels.ts'
import type { LowRank } from './low-rank.ts'
import { natural } from './natural.ts'
import { signs } from './signs.ts'
import { type TopK, topK } from './top-k.ts'

/** A codec and what it needs to know, as plain data. */
export type CodecSpec = GatheredSpec | LowRankSpec

/** Codes that are gathered, and added up once they are decoded. */
export type GatheredSpec = (
  | { readonly kind: 'natural' }
  | { readonly kind: 'signs' }
  | ({ readonly kind: 'levels' } & Levels)
  | ({ readonly kind: 'top-k' } & TopK)
) &
  Remembers & {
    /** Rank 0 adds up for all, and answers in codes, too; it may remember what these lose. */
    readonly server?: { readonly error?: string }
  }

/** Codes that add up by themselves. */
export type LowRankSpec = { readonly kind: 'low-rank' } & LowRank & Remembers

/** What a codec loses may come back: e ← (g + e) − what was sent of g + e. */
interface Remembers {
  /** Array that the Program declares for it; every rank saves its own. */
  readonly error?: string
}

/** Codecs of gathered codes by name. A new one is a file and a row. */
export const codecs: Readonly<Record<GatheredSpec['kind'], Codec<never>>> = { natural, signs, levels, 'top-k': topK }

/** What an instruction may say of a codec. */
export const codecForms =
  "{ kind: 'natural' }, { kind: 'signs' }, { kind: 'levels', bits: 2, 4 or 8, top: 'length' or 'largest' }, { kind: 'top-k', share: above 0, at most 1 } " +
  "or { kind: 'low-rank', rank: a whole number, basis: a declared array }, each with error: a declared array, or without"

/** @param arrays - that the Program declares */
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
  return isArrayOrNone(error) && (server === undefined || isArrayOrNone((server as GatheredSpec['server'])?.error))
}
