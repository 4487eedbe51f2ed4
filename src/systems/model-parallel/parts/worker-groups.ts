import { ConfigError } from '../../../base/errors.ts'
import { upTo } from '../../../base/up-to.ts'
import { on } from '../../../engine/program/program.ts'

/**
 * Divides the workers into groups of consecutive ranks. The instructions in `batches` give each group its part of the batch.
 * @param given - The size of a group, from the system's `option`. With 0, it is two, or all workers if their number is odd.
 */
export function workerGroups(id: string, option: string, given: number, workers: number) {
  const size = given || (workers % 2 === 0 ? 2 : workers)
  const count = workers / size
  if (!Number.isInteger(count))
    throw new ConfigError(`${id}: groups have the same size — expected a multiple of ${size} ${option}, got ${workers} workers`)
  const ranksOf = (group: number): number[] => upTo(size).map((member) => group * size + member)
  return { size, count, batches: upTo(count).map((part) => on(ranksOf(part), { do: 'batch', part, of: count })) }
}
