import { ConfigError } from '../../errors.ts'
import type { AllReduceAlgorithm } from '../../fabric/communicator.ts'
import { upTo } from '../../up-to.ts'
import type { Replays } from '../program/instructions/replays.ts'
import { type Instruction, on, repeat } from '../program/program.ts'
import type { Stages } from './stages.ts'

/** The grouping in which ranks that share a stage sum its gradients. */
export const stageGroup = 'stage'

/**
 * Hardly anybody waits: what the ranks of `count` stages do for `steps` batches where each but the first learns from the last `entries` that the one before has
 * written. Nothing comes back.
 * @throws {ConfigError} when a stage reads more than the one before hands on
 */
export function withReplays(
  { forward }: Stages,
  count: number,
  steps: number,
  { entries, uses }: Pick<Replays, 'entries' | 'uses'>,
): Instruction[] {
  return upTo(count).map((k) => {
    const pass = forward(k)
    const received = pass.flatMap((each) => (each.do === 'recv' ? [each] : []))
    if (received.some(({ from }) => from !== k - 1))
      throw new ConfigError(
        `stages: stage ${k + 1} reads what several others compute — expected one that reads the one before (choose fewer workers)`,
      )
    const replays = k === 0 ? {} : { replays: { values: received.flatMap(({ values }) => values), from: k - 1, entries, uses } }
    return on(
      k,
      repeat(
        steps,
        { do: 'batch', part: 0, of: 1, ahead: 0, ...replays },
        ...pass.flatMap((each): Instruction[] => {
          if (each.do === 'recv') return []
          return [each.do === 'send' ? { do: 'write', values: each.values, to: each.to } : each]
        }),
        { do: 'update' },
        { do: 'report' },
      ),
    )
  })
}

/** How whole batches stream through stages. */
export interface Flow {
  /** Batches that stage `k` has begun when the first one comes back. */
  inFlight(k: number): number
  /** What comes before a forward or backward pass, and which weights it reads (default: the latest). */
  readonly weights?: string
  /** Ranks that share the rows of the first stage and sum its gradients, before those of the others (default 1). */
  readonly firstRanks?: number
  readonly algorithm?: AllReduceAlgorithm
  beforeForward?(k: number): readonly Instruction[]
  beforeBackward?(k: number, ago: number): readonly Instruction[]
}

/**
 * One forward, one backward: what the ranks of `count` stages do for `steps` batches, from empty to empty, with an update after every
 * backward pass.
 */
export function oneForwardOneBackward({ forward, backward }: Stages, count: number, steps: number, flow: Flow): Instruction[] {
  const { firstRanks = 1 } = flow
  const weights = flow.weights === undefined ? {} : { weights: flow.weights }
  const others = upTo(count - 1).map((k) => ({ k: k + 1, replica: 0, of: 1 }))
  const ranks = [...upTo(firstRanks).map((replica) => ({ k: 0, replica, of: firstRanks })), ...others]
  return ranks.map(({ k, replica, of }, rank) => {
    const how = { ...weights, replica }
    const begin = (ahead: number): Instruction[] => [
      { do: 'batch', part: 0, of: 1, ahead },
      ...(flow.beforeForward?.(k) ?? []),
      ...forward(k, how),
    ]
    const end = (ago: number): Instruction[] => [
      ...(flow.beforeBackward?.(k, ago) ?? []),
      ...backward(k, { ...how, ago }),
      ...(of > 1 ? [{ do: 'allReduce', buffer: 'gradients', algorithm: flow.algorithm ?? 'native', over: stageGroup } as const] : []),
      { do: 'update' },
      { do: 'report' },
    ]
    const inFlight = Math.min(flow.inFlight(k), steps)
    const each = upTo(inFlight)
    return on(
      rank,
      ...each.flatMap(begin),
      repeat(steps - inFlight, ...end(inFlight - 1), ...begin(inFlight - 1)),
      ...each.flatMap((i) => end(inFlight - 1 - i)),
    )
  })
}
