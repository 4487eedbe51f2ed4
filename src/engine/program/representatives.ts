import { upTo } from '../../base/up-to.ts'
import { loopsIn, type Program } from './program.ts'

/** Up to this number of ranks, each represents itself. */
export const fewRanks = 32

const places = new Set(['to', 'from', 'part'])
const withoutPlaces = (key: string, value: unknown): unknown => (places.has(key) && typeof value === 'number' ? 0 : value)

/**
 * For each rank, the rank that represents it in forecasts: the first one with the same instructions, apart from the peers of their
 * messages and the part of the batch. If rows or parameters do not divide evenly, the first rank has the largest part.
 */
export function representatives({ setup, body, drain }: Program, worldSize: number): number[] {
  if (worldSize <= fewRanks) return upTo(worldSize)
  const texts = upTo(worldSize).map(() => '')
  for (const each of loopsIn([...setup, ...body, ...drain])) {
    if (each.loop !== 'on') continue
    const text = JSON.stringify(each.body, withoutPlaces)
    for (const rank of each.ranks) texts[rank] += text
  }
  const firsts = new Map(texts.map((text, rank) => [text, rank] as const).reverse())
  return texts.map((text) => firsts.get(text) as number)
}

/** The ranks that represent all others, in ascending order. */
export const distinctRanks = (program: Program, worldSize: number): number[] => [...new Set(representatives(program, worldSize))]
