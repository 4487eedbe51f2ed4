/** Parsers for flags with their own notation: networks, faults, schedules, partitions and hosts. */
import { ConfigError } from '../../base/errors.ts'
import type { FaultSpec, LinkShape } from '../../fabric/launch.ts'
import { networkProfiles } from '../../fabric/link-costs.ts'
import { parseHosts as checkHosts } from '../../fabric/mpi/host-list.ts'
import { type ScheduleSpec, schedule } from '../../nn/schedule.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import type { PartitionSpec } from '../../engine/job/job.ts'
import { parseBytes, parseCount, parseInteger, parseList, parseNotNegative, parseNumber, parseOneOf } from '../terminal/parse.ts'

/** A profile's name, or `DELAY:BANDWIDTH`, such as `5ms:12.5mb`. */
export function parseNetwork(text: string): LinkShape {
  const names = Object.keys(networkProfiles)
  if (Object.hasOwn(networkProfiles, text)) return networkProfiles[text as keyof typeof networkProfiles]
  const [delay = '', bandwidth] = text.split(':')
  if (bandwidth === undefined || !/ms$/.test(delay)) {
    throw new ConfigError(
      `expected ${names.join(', ')} or DELAY:BYTES_PER_SECOND such as 5ms:12.5mb, got '${text}'${text === '1gbit' ? ' (lan has 1 Gbit/s)' : didYouMean(text, names)}`,
    )
  }
  return { latencyMs: parseNotNegative(delay.slice(0, -2)), bandwidthBytesPerS: parseBytes(bandwidth) }
}

/** Formats a network so that {@link parseNetwork} can read it. */
export function networkText({ latencyMs = 0, bandwidthBytesPerS = Number.POSITIVE_INFINITY }: LinkShape): string {
  const named = Object.entries(networkProfiles).find(
    ([, profile]) => profile.latencyMs === latencyMs && profile.bandwidthBytesPerS === bandwidthBytesPerS,
  )
  return named?.[0] ?? `${latencyMs}ms:${bandwidthBytesPerS}`
}

const faultKinds = ['crash', 'throw', 'hang', 'slow'] as const

/** `KIND:RANK@OPERATIONS`, such as `crash:1@100`; `slow` takes a factor: `slow:1@100x2`. */
export function parseFault(text: string): FaultSpec {
  const match = /^([a-z]+):(\d+)@(\d+)(?:x([\d.]+))?$/.exec(text)
  if (match === null) throw new ConfigError(`expected KIND:RANK@OPERATIONS such as crash:1@100 (${faultKinds.join(', ')}), got '${text}'`)
  const kind = parseOneOf(faultKinds)(match[1]!)
  const factor = match[4] === undefined ? {} : { factor: parseNumber(match[4], { min: 1 }) }
  return { kind, rank: parseInteger(match[2]!), afterOperations: parseInteger(match[3]!), ...factor }
}

/** Like {@link parseFault}, but the rank may be `last`, and the time a percentage of the run: `crash:last@50%`. */
export function parseComparedFault(text: string): FaultSpec {
  const share = /@([1-9]\d?)%/.exec(text)?.[1]
  try {
    const fault = parseFault(text.replace(':last@', ':0@').replace(/(?<=@[1-9]\d?)%/, ''))
    return { ...fault, ...(text.includes(':last@') && { rank: -1 }), ...(share && { afterOperations: Number(share) / 100 }) }
  } catch (error) {
    if (!(error instanceof ConfigError) || !error.message.startsWith('expected KIND')) throw error
    throw new ConfigError(`expected KIND:RANK@OPERATIONS such as crash:1@100 or crash:last@50% (${faultKinds.join(', ')}), got '${text}'`)
  }
}

/** `constant`, `cosine` (or `cosine:FLOOR`), `step:EVERY` (or `step:EVERY:FACTOR`), `polynomial` (or `polynomial:POWER`), `inverse-sqrt:STEPS`. */
export function parseSchedule(text: string): ScheduleSpec {
  const [kind, first, second] = text.split(':')
  if (kind === 'constant' && first === undefined) return schedule.constant()
  if (kind === 'cosine') return schedule.cosine(first === undefined ? {} : { floor: parseNumber(first, { min: 0, max: 1 }) })
  if (kind === 'step' && first !== undefined)
    return schedule.step({ every: parseCount(first), ...(second !== undefined && { factor: parseNotNegative(second) }) })
  if (kind === 'polynomial') return schedule.polynomial(first === undefined ? {} : { power: parseNumber(first, { above: 0 }) })
  if (kind === 'inverse-sqrt' && first !== undefined) return schedule.inverseSqrt(parseCount(first))
  throw new ConfigError(`expected constant, cosine[:FLOOR], step:EVERY[:FACTOR], polynomial[:POWER] or inverse-sqrt:STEPS, got '${text}'`)
}

/** `shared`, `iid`, `contiguous`, `by-label`, `dirichlet:ALPHA`, `by-group:COLUMN`. */
export function parsePartition(text: string): PartitionSpec {
  if (text === 'shared' || text === 'iid' || text === 'contiguous') return { kind: text }
  if (text === 'by-label') return { kind: 'byLabel' }
  const alpha = /^dirichlet:(.+)$/.exec(text)?.[1]
  if (alpha !== undefined) return { kind: 'dirichlet', alpha: parseNumber(alpha, { min: 1e-6 }) }
  const column = /^by-group:(.+)$/.exec(text)?.[1]
  if (column !== undefined) return { kind: 'byGroup', column: /^\d+$/.test(column) ? Number(column) : column }
  throw new ConfigError(`expected shared, iid, contiguous, by-label, dirichlet:ALPHA or by-group:COLUMN, got '${text}'`)
}

/** Parses hosts such as `a:8,b:8` or `a:*`. */
export function parseHosts(text: string): string[] {
  const hosts = parseList(text)
  checkHosts(hosts)
  return hosts
}
