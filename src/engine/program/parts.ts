/** The building blocks of systems for networks. Each part is a list of instructions, and the `build` of a system puts parts in order. */
import { ConfigError } from '../../base/errors.ts'
import type { AllReduceAlgorithm } from '../../fabric/communicator.ts'
import type { Graph } from '../../nn/graph/graph.ts'
import type { LossName } from '../../nn/losses.ts'
import type { Model } from '../../nn/model.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import type { CodecSpec } from '../compression/table.ts'
import {
  every,
  type Factor,
  type Instruction,
  type InstructionOf,
  isAsynchronous,
  type Program,
  repeat,
  type StoreSpec,
} from './program.ts'

/** The facts about a run that `build` gets. They do not include the fabric. */
export interface BuildContext {
  readonly worldSize: number
  /** The rows that all workers process in one step. */
  readonly globalBatchSize?: number
  /** The steps of the whole run, and the steps between evaluations. */
  readonly steps: number
  readonly evaluateEvery: number
  /** The steps that a resumed run has already taken (default: 0). */
  readonly firstStep?: number
  /** The fingerprint in the checkpoint of a resumed run. With it, a system can tell which of its Programs has written the state. */
  readonly resumedHash?: string | undefined
  /** Parameter names in the order in which the backward pass finishes them, and their sizes in elements. */
  readonly backwardOrder: readonly string[]
  readonly parameterSizes: ReadonlyMap<string, number>
  /** Whether the same workers, seed and backend choice must give bit-identical results. This excludes the all-reduce `native`. */
  readonly reproducible: boolean
  /** The graph of the loss and the gradients, for systems that split the model. */
  readonly graph?: Graph
  readonly model?: Model
  /** The embedding tables: parameters of which a batch reads only some rows. */
  readonly tables?: readonly string[]
  readonly loss?: LossName
  readonly optimizer?: OptimizerSpec
  readonly clipsGradients?: boolean
  /** Whether an exchange runs beside the next subgraph without being asked to, as it does between GPUs. */
  readonly exchangesBeside?: boolean
  readonly layers?: readonly { readonly name: string; readonly flops: number }[]
}

/** Loads a batch, and runs the forward and backward pass. */
export function computeGradients(): Instruction[] {
  return [{ do: 'batch' }, { do: 'gradients' }]
}

/** The fabric's own all-reduce, or `ring` if the run must be reproducible. */
export function ownAllReduce(reproducible: boolean): AllReduceAlgorithm {
  return reproducible ? 'ring' : 'native'
}

/** Sums the gradients over all workers, in place. The same all-reduce decides whether to stop or to save. */
export function sumGradients(algorithm: AllReduceAlgorithm, bucket?: number): Instruction[] {
  return [
    { do: 'allReduce', buffer: 'gradients', ...(bucket === undefined ? {} : { bucket }), algorithm },
    { do: 'agree', by: 'tail' },
  ]
}

/** Sums compressed gradients, with the same result on every worker. The same exchange decides whether to stop or to save. */
export function sumCodes(codec: CodecSpec, algorithm: AllReduceAlgorithm = 'native'): Instruction[] {
  return [
    { do: 'allReduce', buffer: 'gradients', algorithm, codec },
    { do: 'agree', by: 'tail' },
  ]
}

/** Applies the optimiser to this worker's replica. */
export function applyUpdate(): Instruction[] {
  return [{ do: 'update' }]
}

/** w ← Σ (b_i/B)·w_i: the mean of the replicas, weighted by their batch sizes. */
export function averageParameters(algorithm: AllReduceAlgorithm): Instruction[] {
  return [
    { do: 'weigh', buffer: 'parameters' },
    { do: 'allReduce', buffer: 'parameters', algorithm },
    { do: 'agree', by: 'tail' },
  ]
}

/** into ← Σ factor·array, on this worker. */
export function combine(into: string, ...terms: readonly (readonly [Factor, string])[]): InstructionOf<'combine'> {
  return { do: 'combine', into, terms }
}

/** Pushes the gradient to the parameter server, and pulls the parameters (Li et al. 2014). */
export function pushAndPull(): Instruction[] {
  return [{ do: 'push' }, { do: 'pull' }]
}

/** The options that turn a step into a whole Program. */
export interface TrainingOptions extends Pick<Program, 'pieces' | 'arrays' | 'ownParameters' | 'groups' | 'splits' | 'learns'> {
  /** Which parameters are evaluated. Any other value names a declared array. */
  readonly evaluates: 'replica' | 'average' | 'snapshot' | (string & {})
  /** Whether replicas differ between exchanges (default: false). */
  readonly replicasDiffer?: boolean
  /** See {@link Program.divisor} (default: `global`). */
  readonly divisor?: 'global' | 'local'
  readonly store?: StoreSpec
  readonly buckets?: readonly (readonly string[])[]
  readonly setup?: readonly Instruction[]
  /** Runs after the last step and before the last evaluation, unless the run was interrupted. */
  readonly finish?: readonly Instruction[]
}

/** A part of a run in which all steps are the same. */
export interface Phase {
  /** The fraction of the run's steps after which the phase ends. It must increase from phase to phase, and be 1 for the last. */
  readonly until: number
  readonly step: readonly Instruction[]
}

/** Turns one step into a whole Program, by adding reports, evaluations, checkpoints and the end of the run. */
export function trainingProgram(context: BuildContext, options: TrainingOptions, ...step: Instruction[]): Program {
  return phasedProgram(context, options, { until: 1, step })
}

/**
 * Builds a Program whose step changes during the run. The phases run in the given order.
 * @example
 * ```ts
 * const step = [...computeGradients(), ...applyUpdate()]
 * phasedProgram(context, { evaluates: 'replica' }, { until: 0.1, step: warmUp }, { until: 1, step })
 * ```
 * @throws {ConfigError} unless `until` increases from phase to phase and ends with 1
 */
export function phasedProgram(context: BuildContext, options: TrainingOptions, ...phases: readonly Phase[]): Program {
  const ends = phases.map(({ until }) => until)
  if (!ends.every((end, k) => end > (ends[k - 1] ?? 0)) || ends.at(-1) !== 1)
    throw new ConfigError(`phasedProgram: until — expected rising shares of the run that end with 1, got ${ends.join(', ') || 'no phase'}`)
  const evaluate: Instruction = { do: 'evaluate', of: options.evaluates }
  // With turns, no rank sees every step, so `report` takes the snapshots.
  const regularly = options.store?.turns ? [] : [every(context.evaluateEvery, evaluate)]
  const close: Instruction[] = [{ do: 'report' }, ...regularly, { do: 'checkpoint' }]
  // A `repeat` of the body counts the steps of the whole run, so that a resumed run finds its phase.
  return wholeProgram(
    options,
    phases.map(({ until, step }) => repeat(Math.round(context.steps * until), ...step, ...close)),
  )
}

/**
 * Builds the Program of a pipeline, which has several batches in flight. The pipeline drains before each evaluation. So evaluations,
 * checkpoints and stops find all workers at the same step with one consistent model, and any `serial` system can resume from there.
 * @param stream - The instructions for `steps` steps, from an empty pipeline to an empty one. Each worker reports its own steps.
 */
export function streamingProgram(
  context: BuildContext,
  options: TrainingOptions,
  stream: (steps: number) => readonly Instruction[],
): Program {
  const { steps, evaluateEvery, firstStep = 0 } = context
  const rest = steps % evaluateEvery
  // A run that resumes between two evaluations first continues to the next one.
  const next = Math.min(steps, Math.ceil(firstStep / evaluateEvery) * evaluateEvery)
  const round = (by: number, times: number): Instruction[] => {
    const body: Instruction[] = [
      ...stream(by),
      { do: 'agree', by: 'exchange' },
      { do: 'evaluate', of: options.evaluates },
      { do: 'checkpoint' },
    ]
    return by <= 0 || times === 0 ? [] : [{ loop: 'repeat', times, by, body }]
  }
  return wholeProgram({ learns: 'serial', ...options }, [
    ...round(next - firstStep, next),
    ...round(evaluateEvery, steps - rest),
    ...round(rest, steps),
  ])
}

function wholeProgram(options: TrainingOptions, body: readonly Instruction[]): Program {
  const evaluate: Instruction = { do: 'evaluate', of: options.evaluates }
  return {
    setup: options.setup ?? [],
    body,
    drain: [
      // A rank that stops alone does not know whether the others were interrupted.
      ...(isAsynchronous(options) ? [{ do: 'agree', by: 'exchange' } as const] : []),
      ...(options.finish ? [{ loop: 'unlessInterrupted', body: options.finish } as const] : []),
      { do: 'barrier' },
      // The user who interrupts a run waits for the checkpoint, so this evaluation is skipped.
      { loop: 'unlessInterrupted', body: [evaluate] },
      ...(options.evaluates === 'snapshot' ? [{ do: 'evaluate', of: 'snapshots' } as const] : []),
      { do: 'checkpoint', always: true },
      { do: 'barrier' },
    ],
    ...Object.fromEntries(
      (['buckets', 'store', 'pieces', 'arrays', 'ownParameters', 'groups', 'splits', 'learns'] as const).flatMap((name) =>
        options[name] ? [[name, options[name]]] : [],
      ),
    ),
    replicasDiffer: options.replicasDiffer ?? false,
    divisor: options.divisor ?? 'global',
  }
}
