/**
 * A Program is what every rank executes: plain data with structure, `{ setup, body, drain }`, where a body is a list of instructions
 * and loops. Stop, evaluation, checkpoints and reports are instructions, so all ranks agree on the step at which they happen.
 * The executor runs it, the deadlock checker runs it with ranks that compute nothing, its hash is what ranks compare before the first step.
 *
 * Arrays are named, not addressed:
 *   `gradients`   this rank's flat gradient (partial sum of its rows), followed by the tail: loss, stop, checkpoint
 *   `parameters`  this rank's replica of the parameters
 *   `center`, …   what the Program declares in `arrays`, laid out as the parameters are
 *   `edge:#12`    a value that one piece of a graph hands to others; one in each frame
 *   `statistic`   the mergeable statistic of a classical learner, float64
 *
 * A *frame* is what one batch (or micro-batch) in flight needs: its rows, what pieces computed on it, its stashes. `batch` begins the next
 * one; `ago: 2` names that of the second `batch` before the last.
 * @packageDocumentation
 */
import { createHash } from 'node:crypto'
import type { Graph } from '../../graph/graph.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import type { ParameterSpec } from '../../nn/parameter.ts'
import type { DiskSpec } from '../disk/disk-table.ts'
import type { BasicInstruction } from './instructions/table.ts'

export type { Factor } from './instructions/algebra.ts'
export type { BasicInstruction, InstructionKind, InstructionOf } from './instructions/table.ts'

/** One thing that a rank does, or a loop around some. */
export type Instruction = BasicInstruction | Loop

/**
 * Control flow: `repeat` is left when ranks agreed to stop, `every` runs on each `period`-th pass, `unlessInterrupted` not after Ctrl-C.
 */
export type Loop =
  /** `by`: steps that one pass makes (default 1); in `body` a `repeat` counts the steps of the whole run. */
  | { readonly loop: 'repeat'; readonly times: number; readonly by?: number; readonly body: readonly Instruction[] }
  /** What only these ranks do: the Program stays one tree for all. */
  | { readonly loop: 'on'; readonly ranks: readonly number[]; readonly body: readonly Instruction[] }
  /** What a rank does while this portion of each global batch is its own: see `deal`. Nothing but computing inside. */
  | { readonly loop: 'taken'; readonly portion: number; readonly body: readonly Instruction[] }
  | { readonly loop: 'every'; readonly period: number; readonly body: readonly Instruction[] }
  | { readonly loop: 'unlessInterrupted'; readonly body: readonly Instruction[] }

/** The declared store of a parameter server (Li et al., OSDI 2014): keys are contiguous shards of the flat parameter buffer. */
export interface StoreSpec {
  /** Shards; shard s lives with rank s where ranks do not share memory. */
  readonly shards: number
  /**
   * When a pull is answered. `bsp`: after every rank pushed the same clock, applied in rank order.
   * `backup`: after all but `spare` ranks did; what comes later is dropped, and who sent it goes on with the others. One shard decides who
   * was first. `ssp`: this rank's clock is at most `staleness` ahead of the slowest. `asp`: at once.
   */
  readonly admission:
    | { readonly kind: 'bsp' }
    | { readonly kind: 'backup'; readonly spare: number }
    | { readonly kind: 'ssp'; readonly staleness: number }
    | { readonly kind: 'asp' }
  /** What the store does with what is pushed (default: the optimiser of the run). */
  readonly rule?: StoreRule
}

/** An update rule of its own, with the rate in it; or a spring: d = rate·(pushed − store), store += d, pushed −= d, in one piece. */
export type StoreRule = OptimizerSpec | { readonly kind: 'elastic'; readonly rate: number }

/** A flat array beside parameters and gradients. */
export interface ArraySpec {
  /** What it holds at the start (default zeros). */
  readonly starts?: 'parameters'
  /** Every frame has one of its own, which lives as long as the frame. */
  readonly inFrames?: boolean
}

/** What a system builds: one tree for all ranks; what differs follows from the rank, or stands in `on`. */
export interface Program {
  /** Graphs that `run` names; absent: the training graph, which `gradients` runs. A rank holds the parameters that its pieces read. */
  readonly pieces?: Readonly<Record<string, Graph>>
  readonly arrays?: Readonly<Record<string, ArraySpec>>
  /**
   * Parameters that pieces read beside those of the model: drawn, learned and saved with them, but no part of what is scored and handed
   * over.
   */
  readonly ownParameters?: readonly ParameterSpec[]
  /** Groupings of the ranks, for exchanges `over` one. */
  readonly groups?: Readonly<Record<string, readonly (readonly number[])[]>>
  /**
   * Parameters, and masks of dropouts (`mask:…`), of which each rank of a group holds an equal part, cut along a dim; or keeps it on
   * `disk`.
   */
  readonly splits?: Readonly<Record<string, { readonly dim: number; readonly over: string; readonly disk?: DiskSpec }>>
  readonly setup: readonly Instruction[]
  readonly body: readonly Instruction[]
  readonly drain: readonly Instruction[]
  /** Parameter names by bucket, in the order in which backward finishes them; one bucket when absent. */
  readonly buckets?: readonly (readonly string[])[]
  readonly store?: StoreSpec
  /** Replicas may differ between exchanges: checkpoints hold every rank's. */
  readonly replicasDiffer: boolean
  /**
   * `serial`: learns what one process learns from the same batches, however it is spread, so that any such system goes on from its
   * checkpoints. Absent: what the body says.
   */
  readonly learns?: 'serial'
  /**
   * What the loss of one rank's batch is divided by: the weight of the global batch (gradients are partial sums) or of its own (local
   * steps).
   */
  readonly divisor: 'global' | 'local'
}

/** Whether ranks have something to save that others do not know: their own replicas, or what their codecs have lost so far. */
export function savesEveryRank(program: Program): boolean {
  return program.replicasDiffer || [...instructionsOf(program)].some((each) => each.do === 'allReduce' && each.codec?.error !== undefined)
}

/** Fingerprint that ranks compare: SHA-256 of the canonical JSON. */
export function programHash(program: Program): string {
  return createHash('sha256').update(JSON.stringify(program)).digest('hex')
}

/** Body that runs every `period`-th pass of the enclosing `repeat` (counted from 1). */
export function every(period: number, ...body: Instruction[]): Instruction {
  return { loop: 'every', period, body }
}

/** Body that runs `times` times, or until ranks agreed to stop. */
export function repeat(times: number, ...body: Instruction[]): Instruction {
  return { loop: 'repeat', times, body }
}

/** What only these ranks do. */
export function on(ranks: number | readonly number[], ...body: Instruction[]): Instruction {
  return { loop: 'on', ranks: typeof ranks === 'number' ? [ranks] : ranks, body }
}

/** Every instruction of a Program in textual order, loops entered once; of one rank where it is given. */
export function* walk(instructions: readonly Instruction[], rank?: number): Generator<BasicInstruction> {
  for (const instruction of instructions) {
    if (!('loop' in instruction)) yield instruction
    else if (rank === undefined || instruction.loop !== 'on' || instruction.ranks.includes(rank)) yield* walk(instruction.body, rank)
  }
}

/** Whether each rank takes its steps at its own pace, and comes to what all do together when it has done them. */
export function isAsynchronous({ store }: Pick<Program, 'store'>): boolean {
  return store !== undefined && (store.admission.kind === 'ssp' || store.admission.kind === 'asp')
}

/** All that a rank does in a run. */
export function instructionsOf({ setup, body, drain }: Program, rank?: number): Generator<BasicInstruction> {
  return walk([...setup, ...body, ...drain], rank)
}
