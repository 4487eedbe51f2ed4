import { ConfigError } from '../../base/errors.ts'
import { didYouMean } from '../../base/nearest-name.ts'
import { kinds, required, requireOptions } from '../../base/option-checks.ts'
import { flex } from './flex.ts'
import { gabra } from './gabra.ts'
import { hps } from './hps.ts'
import { hypar } from './hypar.ts'
import { requireTypes, usualTypes } from './machine-types.ts'
import type { NetworkLayer } from './network.ts'
import { evenSeconds, type Machines, type Planner, type SpreadPlan } from './plan.ts'
import { pdream } from './pdream.ts'
import { planText } from './placement.ts'
import { soyb } from './soyb.ts'
import { type RunBy, systemOf } from './system-of.ts'
import { torchgpipe } from './torchgpipe.ts'

/** A planner and its requirements. */
interface PlannerEntry {
  readonly plan: Planner
  /** The planner repeatedly halves the workers. */
  readonly needsPowerOfTwo?: true
  /** The largest number of workers for a number of layers, and the reason. */
  readonly limit?: (layers: number) => readonly [number, string]
  /** The tutti system that runs the pipelines of this planner. */
  readonly pipeline?: string
}

const planners = {
  hypar: { plan: hypar, needsPowerOfTwo: true },
  soyb: { plan: soyb, needsPowerOfTwo: true },
  pdream: { plan: pdream, pipeline: 'pdream' },
  torchgpipe: { plan: torchgpipe, limit: (layers) => [layers, 'one per layer'], pipeline: 'gpipe' },
  gabra: { plan: gabra, pipeline: 'mpl' },
  flex: { plan: flex, limit: (layers) => [Math.floor(6e5 / layers), 'or 600000 ÷ layers'], pipeline: 'mpl' },
  hps: { plan: hps },
} satisfies Record<string, PlannerEntry>

/** The result of a planner. */
export interface PlannedLayers extends SpreadPlan {
  readonly planner: PlannerName
  readonly workers: number
  /** The assumed speeds of the workers and links. */
  readonly assumed: Required<Omit<Machines, 'workers' | 'types'>>
  /** The speed-up over data parallelism on the same machines. */
  readonly speedup: number
  /** The value for the option `plan` of the system `planned`. */
  readonly plan: string
  /** Why `planned` cannot run the plan. Only `planLayers` checks this. */
  readonly obstacle?: string
  /** A published system that splits the layers in a similar way. It is absent if there is none. */
  readonly system?: string
  /** The options that `system` needs for this plan. */
  readonly systemOptions?: RunBy['systemOptions']
}

/** The name of a planner. */
export type PlannerName = keyof typeof planners

/** The planner names that `spreadLayers` accepts. */
export const plannerNames = Object.keys(planners) as readonly PlannerName[]

/**
 * Distributes layers with a planner, and estimates the cost of a step with the formula of its paper.
 * @throws {ConfigError} if the planner is unknown or cannot use this number of workers
 * @example
 * ```ts
 * const { layers, cost } = planners.spreadLayers('hypar', planners.networkLayers(nn.alexnet(), 256), { workers: 4 })
 * ```
 */
export function spreadLayers(planner: PlannerName, layers: readonly NetworkLayer[], machines: Machines): PlannedLayers {
  const { plan, pipeline } = entryOf(planner)
  requireOptions(planner, machines, {
    workers: required(kinds.count),
    operationsPerS: kinds.positive,
    bandwidthBytesPerS: kinds.positive,
    latencyMs: kinds.notNegative,
    types: kinds.array,
  })
  const { workers, operationsPerS = 20e9, bandwidthBytesPerS = 1e9, latencyMs = 0, types = usualTypes(workers, operationsPerS) } = machines
  requireTypes(types, workers)
  requireFit(planner, layers, workers)
  const assumed = { operationsPerS, bandwidthBytesPerS, latencyMs }
  const all = { workers, types, ...assumed }
  const found = plan(layers, all)
  const secondsOf = (cost: number): number => (found.unit === 'seconds' ? cost : evenSeconds(layers, all, cost))
  return {
    planner,
    workers,
    assumed,
    ...found,
    plan: planText(found.layers),
    speedup: found.speedup ?? secondsOf(found.rowsOnlyCost) / secondsOf(found.cost),
    ...systemOf(found.layers, layers, workers, pipeline),
  }
}

/** @throws {ConfigError} if the planner is unknown or cannot use this number of workers */
export function requireFit(planner: PlannerName, layers: readonly NetworkLayer[], workers: number): void {
  const { needsPowerOfTwo, limit } = entryOf(planner)
  const [most, reason] = limit?.(layers.length) ?? [workers]
  if (needsPowerOfTwo && !Number.isInteger(Math.log2(workers)))
    throw new ConfigError(`${planner}: the number of workers is not a power of two — expected 2, 4, 8, …, got ${workers}`, {
      option: 'workers',
    })
  if (workers > most)
    throw new ConfigError(`${planner}: too many workers — expected at most ${most}, ${reason}, got ${workers}`, { option: 'workers' })
}

function entryOf(planner: PlannerName): PlannerEntry {
  if (!Object.hasOwn(planners, planner))
    throw new ConfigError(
      `planner: unknown planner '${planner}' — expected one of ${plannerNames.join(', ')}${didYouMean(planner, plannerNames)}`,
    )
  return planners[planner]
}
