/**
 * What deep systems compose: each part is a list of instructions, a system's `build` puts parts in order.
 * @packageDocumentation
 */
import { ConfigError } from '../../errors.ts'
import type { AllReduceAlgorithm } from '../../fabric/communicator.ts'
import type { Graph } from '../../graph/graph.ts'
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

/** What a build may know of the job; nothing of the fabric. */
export interface BuildContext {
  readonly worldSize: number
  /** Rows of one step, of all ranks. */
  readonly globalBatchSize?: number
  /** Steps of the whole run, and between two evaluations. */
  readonly steps: number
  readonly evaluateEvery: number
  /** Steps that a run which goes on has behind it (default 0). */
  readonly firstStep?: number
  /** Parameter names in the order in which backward finishes them, with their sizes in elements. */
  readonly backwardOrder: readonly string[]
  readonly parameterSizes: ReadonlyMap<string, number>
  /** Same bits on every rank, for the same ranks, seed and plan: excludes `native`. */
  readonly reproducible: boolean
  /** Loss and gradients of the model, for systems that cut it; and its layers in order, with their work for one sample. */
  readonly graph?: Graph
  readonly model?: Model
  /** Parameters that are read by rows only. */
  readonly tables?: readonly string[]
  readonly loss?: LossName
  readonly optimizer?: OptimizerSpec
  readonly layers?: readonly { readonly name: string; readonly flops: number }[]
}

/** Gathers a batch, then forward and backward on it. */
export function computeGradients(): Instruction[] {
  return [{ do: 'batch' }, { do: 'gradients' }]
}

/** The transport's own all-reduce, or `ring` where the run must be reproducible and the transport does not promise it. */
export function ownAllReduce(reproducible: boolean): AllReduceAlgorithm {
  return reproducible ? 'ring' : 'native'
}

/** Sums the gradients over the ranks, in place; their tail says whether to stop or to save. */
export function sumGradients(algorithm: AllReduceAlgorithm, bucket?: number): Instruction[] {
  return [
    { do: 'allReduce', buffer: 'gradients', ...(bucket === undefined ? {} : { bucket }), algorithm },
    { do: 'agree', by: 'tail' },
  ]
}

/** Sums what the gradients are coded as, the same on every rank; their tail says whether to stop or to save. */
export function sumCodes(codec: CodecSpec, algorithm: AllReduceAlgorithm = 'native'): Instruction[] {
  return [
    { do: 'allReduce', buffer: 'gradients', algorithm, codec },
    { do: 'agree', by: 'tail' },
  ]
}

/** Applies the optimiser to this rank's replica. */
export function applyUpdate(): Instruction[] {
  return [{ do: 'update' }]
}

/** w ← Σ (b_i/B)·w_i: the mean of the replicas, weighted by the rows of each. */
export function averageParameters(algorithm: AllReduceAlgorithm): Instruction[] {
  return [
    { do: 'weigh', buffer: 'parameters' },
    { do: 'allReduce', buffer: 'parameters', algorithm },
    { do: 'agree', by: 'tail' },
  ]
}

/** into ← Σ factor·array: the vector algebra between exchanges. */
export function combine(into: string, ...terms: readonly (readonly [Factor, string])[]): InstructionOf<'combine'> {
  return { do: 'combine', into, terms }
}

/** Gradient to the store, parameters back (Li et al. 2014). */
export function pushAndPull(): Instruction[] {
  return [{ do: 'push' }, { do: 'pull' }]
}

/** How a step is made into a whole Program. */
export interface TrainingOptions extends Pick<Program, 'pieces' | 'arrays' | 'ownParameters' | 'groups' | 'splits' | 'learns'> {
  /** What of the model is scored; or a declared array. */
  readonly evaluates: 'replica' | 'average' | 'snapshot' | (string & {})
  /** Replicas differ between exchanges (default false). */
  readonly replicasDiffer?: boolean
  /** Default `global`. */
  readonly divisor?: 'global' | 'local'
  readonly store?: StoreSpec
  readonly buckets?: readonly (readonly string[])[]
  readonly setup?: readonly Instruction[]
  /** After the last step, before the last evaluation; left out when the run was interrupted. */
  readonly finish?: readonly Instruction[]
}

/** One stretch of a run in which every step is alike. */
export interface Phase {
  /** Share of the run's steps after which it ends, above that of the phase before; 1 for the last. */
  readonly until: number
  readonly step: readonly Instruction[]
}

/** Wraps the body of one step into a whole Program: reports, evaluations, checkpoints and the drain. */
export function trainingProgram(context: BuildContext, options: TrainingOptions, ...step: Instruction[]): Program {
  return phasedProgram(context, options, { until: 1, step })
}

/**
 * A whole Program whose step changes as the run goes on: first the phase that ends first, then the next, the last until the end.
 * @example
 * ```ts
 * phasedProgram(context, { evaluates: 'replica' }, { until: 0.1, step: warmUp }, { until: 1, step: [...computeGradients(),
 * ...applyUpdate()] }) ```
 * @throws {ConfigError} when the phases do not end one after another, the last at 1
 */
export function phasedProgram(context: BuildContext, options: TrainingOptions, ...phases: readonly Phase[]): Program {
  const ends = phases.map(({ until }) => until)
  if (!ends.every((end, k) => end > (ends[k - 1] ?? 0)) || ends.at(-1) !== 1)
    throw new ConfigError(`phasedProgram: until — expected rising shares of the run that end with 1, got ${ends.join(', ') || 'no phase'}`)
  const evaluate: Instruction = { do: 'evaluate', of: options.evaluates }
  const close: Instruction[] = [{ do: 'report' }, every(context.evaluateEvery, evaluate), { do: 'checkpoint' }]
  // A `repeat` of the body counts the steps of the whole run, so that a resumed run finds its phase.
  return wholeProgram(
    options,
    phases.map(({ until, step }) => repeat(Math.round(context.steps * until), ...step, ...close)),
  )
}

/**
 * A whole Program of a system that has several batches under way at once. It streams from one evaluation to the next and is empty in
 * between, so scores, checkpoints and stops find every rank at the same step, and one model as a single process has it: any serial system
 * goes on from there.
 * @param stream - What ranks do for `steps` steps, from empty to empty; each rank reports its own steps
 */
export function streamingProgram(
  context: BuildContext,
  options: TrainingOptions,
  stream: (steps: number) => readonly Instruction[],
): Program {
  const { steps, evaluateEvery, firstStep = 0 } = context
  const rest = steps % evaluateEvery
  // Who goes on between two evaluations comes to the next one first.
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
      // Who stops alone does not know whether the others were interrupted.
      ...(isAsynchronous(options) ? [{ do: 'agree', by: 'exchange' } as const] : []),
      ...(options.finish ? [{ loop: 'unlessInterrupted', body: options.finish } as const] : []),
      { do: 'barrier' },
      // Who stops a run waits for its checkpoint, not for a score.
      { loop: 'unlessInterrupted', body: [evaluate] },
      ...(options.evaluates === 'snapshot' ? [{ do: 'evaluate', of: 'snapshots' } as const] : []),
      { do: 'checkpoint', always: true },
      { do: 'barrier' },
    ],
    ...(options.buckets ? { buckets: options.buckets } : {}),
    ...(options.store ? { store: options.store } : {}),
    ...Object.fromEntries(
      (['pieces', 'arrays', 'ownParameters', 'groups', 'splits', 'learns'] as const).flatMap((name) =>
        options[name] ? [[name, options[name]]] : [],
      ),
    ),
    replicasDiffer: options.replicasDiffer ?? false,
    divisor: options.divisor ?? 'global',
  }
}
