import type { Claim } from './claim.ts'
import { ConfigError } from '../base/errors.ts'
import { type FabricName, fabricNames } from '../fabric/launch.ts'

/** The inputs of the formulas of a system. */
export interface RunShape {
  /** Size of the learned state, in bytes: 4 per trained parameter, 8 per element of a statistic. */
  readonly n: number
  /** Number of workers. */
  readonly p: number
  /** Options of the system, by name. */
  readonly options: Readonly<Record<string, unknown>>
}

/** Metadata as computable formulas, where possible. The contract tests compare them with real runs. */
export interface Formulas {
  /** {@link SystemMetadata.bytesPerStep}, averaged over a long run. */
  bytesPerStep?(run: RunShape): number
  /** {@link SystemMetadata.maxStaleness} */
  maxStaleness?(run: RunShape): number
}

/** How a system continues when its workers are restarted after a loss. */
export interface Recovery {
  /**
   * The source of the state: the memory of any survivor (`replicas`), the different states of the `survivors`, the `journal` of finished
   * tasks, or the last periodic `checkpoint`. With `none`, the run starts again.
   */
  readonly state: 'replicas' | 'survivors' | 'journal' | 'checkpoint' | 'none'
  /** The reason why the system cannot resume with another number of workers; undefined if it can. */
  readonly fixedWorkers?: string
}

/** The description of a system, as `tutti systems` and the manual show it. */
export interface SystemMetadata {
  readonly id: string
  readonly title: string
  readonly family: 'baseline' | 'data-parallel' | 'clustering' | 'linear' | (string & {})
  readonly summary: string
  /** The paper. `place` is a section or an algorithm in it. */
  readonly reference: {
    readonly authors: string
    readonly title: string
    readonly venue: string
    readonly year: number
    readonly place?: string
    readonly url?: string
  }
  /** Only the abstract of the paper was available, so the details may differ from those of its authors. */
  readonly isFromAbstract?: boolean
  /** The protocol hides what each worker contributes, so `tutti explain --by worker` refuses its runs. */
  readonly isSecure?: boolean
  /** What leaves a worker between the sites of a group. Sites run only systems that declare `sums` (default: `rows`). */
  readonly reveals?: 'sums' | 'rows'
  readonly fabrics: readonly FabricName[]
  /** How closely the result matches one worker: bit for bit, to a relative error, in its score, or in its mean score over seeds. */
  readonly rung: 'bit' | '1e-9' | '1e-5' | 'metric' | 'statistical'
  /** Whether two runs on `threads` with the same seed and workers learn the same bits, and why not. For a built-in system, the default is `yes`. */
  readonly repeats?: `${'yes' | 'no'}${string}`
  /** The maximum staleness of a gradient, as a number or a short explanation. */
  readonly maxStaleness: string
  /** The model that evaluations score. */
  readonly evaluates: string
  /** Bytes that one worker sends per step, as a formula in n and p (see {@link RunShape}). */
  readonly bytesPerStep: string
  readonly formulas?: Formulas
  /**
   * What happens if a worker is lost: the run fails (1), it fails and can be resumed (2), it continues (3), or it continues while a
   * majority of the workers is left (`majority`).
   */
  readonly faultOutcome: 1 | 2 | 3 | 'majority'
  /** The facts about a restart that tutti cannot derive from the code of the system. */
  readonly recovery?: Partial<Recovery>
  /** Ids of workloads that suit the system. The first is its default workload. */
  readonly workloads: readonly string[]
  /** A number of workers for examples and tests, if the system cannot use 2 or 3. */
  readonly exampleWorkers?: number
  /** The networks that the system supports, if it does not support all. */
  readonly networks?: string
  /** The network of `tutti run --data`, if the usual one does not suit: an MLP without dropout, or a convolutional network. */
  readonly defaultNetwork?: 'plain' | 'images'
  /** For a system with one step per epoch: the least number of epochs of a workload, if the user sets no limit. */
  readonly leastEpochs?: number
  /** Whether each worker holds only a part of the model. The driver then never loads a large one. */
  readonly splitsModel?: boolean
  /** The system runs with one worker only, and is the baseline of comparisons. */
  readonly isSerial?: boolean
  /** The system runs the plans of `planLayers`. It has no speed of its own, so `plan` does not list it. */
  readonly runsPlans?: boolean
  /** The system solves the dual problem of each class on one worker, so its tolerance applies to single rows. */
  readonly solvesDual?: boolean
  /** The options of estimators that the system cannot honour, and that must keep their defaults. */
  readonly lacks?: readonly string[]
  readonly claims: readonly Claim[]
  /** Differences between this implementation and the paper. */
  readonly deviations: readonly string[]
  /** When to raise or lower each option, based on what the report shows. */
  readonly tuning: string
}

/** The metadata of a custom system. Only `id` is required, but built-in systems state every field. */
export type SystemDescription = Pick<SystemMetadata, 'id'> & Partial<Omit<SystemMetadata, 'id'>>

/**
 * Fills in the missing fields, and lists them in `assumed`. By default, a system runs on every fabric, its title is its id, and a system
 * for networks has the workload `mlp/waveform`. Fields that only the author can know are `not stated`.
 * @throws {ConfigError} for an id that cannot be part of a file name, or an unknown fabric
 */
export function completeMetadata(
  description: SystemDescription,
  kind: 'deep' | 'statistic',
): SystemMetadata & { readonly assumed: readonly string[] } {
  const { id } = description
  if (typeof id !== 'string' || !/^[A-Za-z0-9][A-Za-z0-9._-]*$/.test(id)) {
    throw new ConfigError(`defineSystem: invalid id — expected letters, digits, '-', '_' and '.', got ${JSON.stringify(id) ?? 'none'}`)
  }
  const foreign = description.fabrics?.filter((fabric) => !fabricNames.includes(fabric)) ?? []
  if (foreign.length > 0) throw new ConfigError(`${id}: fabrics — expected some of ${fabricNames.join(', ')}, got ${foreign.join(', ')}`)
  const title = description.title ?? id
  const assumed: Omit<SystemMetadata, 'id' | 'formulas'> = {
    title,
    family: 'own',
    summary: title,
    reference: { authors: 'unpublished', title, venue: 'a custom system', year: 0 },
    fabrics: fabricNames,
    rung: 'metric',
    maxStaleness: notStated,
    evaluates: notStated,
    bytesPerStep: notStated,
    faultOutcome: 2,
    workloads: kind === 'deep' ? ['mlp/waveform'] : [],
    claims: [],
    deviations: [],
    tuning: notStated,
  }
  const given = Object.fromEntries(Object.entries(description).filter(([, value]) => value !== undefined))
  return { ...assumed, ...given, id, assumed: Object.keys(assumed).filter((name) => !(name in given)) }
}

const notStated = 'not stated'
