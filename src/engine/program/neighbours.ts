import { ConfigError } from '../../base/errors.ts'
import type { Neighbours } from './overlay.ts'
import { type ArraySpec, type Instruction, on } from './program.ts'

/** The instructions and arrays for an exchange with the neighbours. */
export interface Talk {
  /** The names of the arrays with each neighbour's last message. They start as copies of the parameters. */
  readonly heard: readonly string[]
  /** The declarations of these arrays, for the Program. */
  readonly arrays: Readonly<Record<string, ArraySpec>>
  readonly talk: readonly Instruction[]
}

/**
 * Every worker sends an array to its neighbours and receives theirs.
 * @param neighbours - The neighbours of each worker, such as `overlay('ring', worldSize)`; all workers need the same number
 * @param options - With `onlyChanges`, the array is sent only if its last `combine` changed it; otherwise one number is sent
 * @throws {ConfigError} if a worker has no neighbours, or not as many as another
 */
export function sendToNeighbours(neighbours: Neighbours, array: string, options: { onlyChanges?: boolean } = {}): Talk {
  const [count = 0, ...others] = neighbours.map(({ length }) => length)
  if (count === 0)
    throw new ConfigError(`neighbours: a worker has no neighbour — expected at least 2 workers, got ${neighbours.length}`, {
      unfitWorkers: neighbours.length,
    })
  if (others.some((other) => other !== count))
    throw new ConfigError(
      `neighbours: expected the same number for each worker, got ${[count, ...others].join(', ')} (use a ring, or a full graph)`,
    )
  const heard = Array.from({ length: count }, (_, n) => `heard ${n}`)
  const news = options.onlyChanges ? { news: true } : {}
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
