import { ConfigError } from '../../errors.ts'
import type { Neighbours } from './overlay.ts'
import { type ArraySpec, type Instruction, on } from './program.ts'

/** What ranks do to tell each other something, and what they have heard. */
export interface Talk {
  /** Names of arrays: what each neighbour said last; at the start, the parameters. */
  readonly heard: readonly string[]
  /** Those arrays, for the Program to declare. */
  readonly arrays: Readonly<Record<string, ArraySpec>>
  readonly talk: readonly Instruction[]
}

/**
 * Every rank tells its neighbours what an array holds, and hears what they say.
 * @param neighbours - Whom each rank knows: `overlay('ring', worldSize)`; as many for each
 * @param array - Said in every step, or with `onlyNews` where its last `combine` has changed it: what is no news costs one word
 * @throws {ConfigError} where a rank would have nobody to talk to, or not as many as another
 */
export function tellNeighbours(neighbours: Neighbours, array: string, { onlyNews = false } = {}): Talk {
  const [count = 0, ...others] = neighbours.map(({ length }) => length)
  if (count === 0)
    throw new ConfigError(`neighbours: a rank has nobody to talk to — expected at least 2 workers, got ${neighbours.length}`, {
      unfitWorkers: neighbours.length,
    })
  if (others.some((other) => other !== count))
    throw new ConfigError(`neighbours: expected as many for each rank, got ${[count, ...others].join(', ')} (a ring, or all of them)`)
  const heard = Array.from({ length: count }, (_, n) => `heard ${n}`)
  const news = onlyNews ? { news: true } : {}
  const talk = neighbours.map((own, rank) =>
    on(
      rank,
      ...own.map((to) => ({ do: 'send', values: [array], to, ...news }) as const),
      ...own.map((from, n) => ({ do: 'recv', values: [heard[n] as string], from, ...news }) as const),
    ),
  )
  return {
    heard,
    arrays: Object.fromEntries(heard.map((name) => [name, { starts: 'parameters' }])),
    talk: [...talk, { do: 'join' }],
  }
}
