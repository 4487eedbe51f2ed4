/** Takes the system for `auto` from a plan, and explains it. */
import { listed } from '../../base/text/fault-text.ts'
import { counted, formatBytes, formatNumber, formatSeconds } from '../../base/text/format.ts'
import type { Plan, Way } from './plan.ts'

/** A system, and a one-line reason for choosing it. */
export interface ChosenSystem {
  readonly system: string
  readonly reason: string
}

/** The approximate systems that the reason may name. Others, such as `avg1`, have short steps, but often miss the score of `bsp`. */
export const advisedSystems: readonly string[] = ['local', 'pwr', 'tern', 'asp']

/** The default for several workers. */
export const plainSystem = 'bsp'

/** On hosts, the default is chosen unless another system is faster by `overPlain`, because its forecast is the most certain one. */
const margins = { overPlain: 1.08, approximate: 1.5 } as const

const times = (factor: number): string => (factor < 10 ? factor.toPrecision(2) : factor.toFixed(0))

/** Undefined if no system that learns the same as one worker can train the model. */
export function choiceOf(plan: Plan): ChosenSystem | undefined {
  const { ways, others, hosts } = plan
  const chosen =
    ways.find(({ system, speedup }) => hosts && system === plainSystem && margins.overPlain * speedup > ways[0]!.speedup) ?? ways[0]
  if (chosen === undefined) return undefined
  const next = ways.filter((way) => way !== chosen).map(({ system, speedup }) => `${system} ${times(speedup)}`)
  const beside = next.length === 0 ? '' : ` (${next.slice(0, 3).join(', ')})`
  const tooLarge = lackingMemory(plan).filter((system) => system !== plan.alone.system && !advisedSystems.includes(system))
  const parts = [
    `auto: ${chosen.system}, expected to be ${times(chosen.speedup)} times as fast as one worker${beside}`,
    ...hostFacts(plan),
    tooLarge.length > 0 && `there is too little memory for ${listed(tooLarge)}`,
    isAloneFaster(plan) && 'one worker is faster: use --workers 1',
    approximateAdvice(others, chosen),
  ]
  return { system: chosen.system, reason: parts.filter(Boolean).join('; ') }
}

const lackingMemory = ({ leftOut }: Plan): string[] => leftOut.filter(({ neededBytes }) => neededBytes).map(({ system }) => system)

/** Whether one worker has enough memory, and beats all systems that learn the same. */
export const isAloneFaster = (plan: Plan): boolean => (plan.ways[0]?.speedup ?? 1) < 1 && !lackingMemory(plan).includes(plan.alone.system)

function hostFacts({ workers, hosts, links }: Plan): string[] {
  if (!hosts || !links) return []
  const fullest = hosts.reduce((a, b) => (b.freeBytes / b.workers < a.freeBytes / a.workers ? b : a))
  const slowest = hosts.reduce((a, b) => (b.speed < a.speed ? b : a))
  const megabits = (8 * links.bandwidthBytesPerS) / 1e6
  const rate = megabits < 1000 ? `${formatNumber(megabits)} Mbit/s` : `${formatNumber(megabits / 1000)} Gbit/s`
  return [
    `${workers} workers on ${counted(hosts.length, 'host')} have links of ${rate} and ${formatSeconds(links.latencyMs / 1000)}`,
    `${fullest.name} has the least free memory, ${formatBytes(fullest.freeBytes)}`,
    ...(slowest.speed < 1 ? [`${slowest.name} is ${times(1 / slowest.speed)} times as slow as the fastest host`] : []),
  ]
}

function approximateAdvice(others: readonly Way[], chosen: Way): string | undefined {
  const way = others.find(({ system, speedup }) => advisedSystems.includes(system) && speedup >= margins.approximate * chosen.speedup)
  return (
    way &&
    `steps with --system ${way.system} would be ${times(way.speedup / chosen.speedup)} times as fast as with ${chosen.system}, but it is approximate and may need more of them`
  )
}
