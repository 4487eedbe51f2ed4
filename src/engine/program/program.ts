/**
 * A Program is the plain data that every rank executes: `{ setup, body, drain }`, each a list of instructions and loops. Stopping,
 * evaluating, saving and reporting are instructions, too, so all ranks agree on the step at which they happen. The ranks compare the
 * Program's hash before the first step. Read executor.ts and instructions/table.ts next.
 *
 * Instructions refer to arrays by name:
 *   `gradients`   this rank's flat gradient (the sum over its rows), followed by the tail: loss, stop, save
 *   `parameters`  this rank's replica of the parameters
 *   `center`, …   an array that the Program declares in `arrays`, with the layout of the parameters
 *   `edge:#12`    a value that one subgraph passes to others; each frame has its own
 *   `statistic`   the float64 array that a statistic system sums
 *
 * A *frame* holds the buffers of one batch or micro-batch in flight: its rows and its intermediate values. `batch` begins the next frame,
 * and `ago: 2` refers to the frame two batches before the current one.
 */
import { errorArrays } from '../compression/table.ts'
import type { Graph } from '../../nn/graph/graph.ts'
import type { OptimizerSpec } from '../../nn/optimizer-spec.ts'
import type { ParameterSpec } from '../../nn/parameter.ts'
import type { DiskSpec } from '../disk/disk-table.ts'
import { sha256Of } from '../job/sha256.ts'
import type { BasicInstruction } from './instructions/table.ts'

export type { Factor } from './instructions/algebra.ts'
export type { BasicInstruction, InstructionKind, InstructionOf } from './instructions/table.ts'

/** A single instruction, or a loop around instructions. */
export type Instruction = BasicInstruction | Loop

/**
 * Control flow. `repeat` ends early if the ranks agree to stop, `every` runs on each `period`-th pass, and `unlessInterrupted` is skipped
 * after Ctrl-C.
 */
export type Loop =
  /** `by` is the number of steps per pass (default: 1). A `repeat` directly in `body` counts the steps of the whole run. */
  | { readonly loop: 'repeat'; readonly times: number; readonly by?: number; readonly body: readonly Instruction[] }
  /** Runs only on these ranks, so that all ranks can share one Program. */
  | { readonly loop: 'on'; readonly ranks: readonly number[]; readonly body: readonly Instruction[] }
  /** Runs only on the rank that currently owns this portion of the global batch (see `deal`). The body must not communicate. */
  | { readonly loop: 'taken'; readonly portion: number; readonly body: readonly Instruction[] }
  | { readonly loop: 'every'; readonly period: number; readonly body: readonly Instruction[] }
  | { readonly loop: 'unlessInterrupted'; readonly body: readonly Instruction[] }

/** A parameter server (Li et al., OSDI 2014). Its keys are contiguous shards of the flat parameters. */
export interface StoreSpec {
  /** The number of shards. If the ranks do not share memory, rank s holds shard s. */
  readonly shards: number
  /**
   * When a pull completes. `bsp`: after all ranks have pushed for this step; the pushes are summed in rank order. `backup`: after all but
   * `spare` ranks have pushed; later pushes are dropped, and their ranks skip ahead. Each shard counts its own pushes. `ssp`: when this rank
   * is at most `staleness` steps ahead of the slowest. `asp`: immediately.
   */
  readonly admission:
    | { readonly kind: 'bsp' }
    | { readonly kind: 'backup'; readonly spare: number }
    | { readonly kind: 'ssp'; readonly staleness: number }
    | { readonly kind: 'asp' }
  /** How the server applies a push (default: the optimiser of the run). */
  readonly rule?: StoreRule
  /**
   * With `asp`, lets faster ranks take more steps (default: all take the same number). The server assigns `steps` steps at a time, so use the
   * period of its replies. With `anyPart` and shared rows, it also assigns the part of the global batch. A step must not use collectives.
   */
  readonly turns?: { readonly steps: number; readonly anyPart: boolean }
}

/** The atomic update d = rate·(pushed − store), store += d, pushed −= d. */
export interface ElasticRule {
  readonly kind: 'elastic'
  readonly rate: number
  /** If the store has had more updates since a worker's last push, the worker is late. It then counts less, and catches up. */
  readonly lateAfter?: number
}

/** An optimiser with its own learning rate, or the elastic update. */
export type StoreRule = OptimizerSpec | ElasticRule

/** An additional flat array, with the layout of the parameters. */
export interface ArraySpec {
  /** Its initial content (default: zeros). */
  readonly starts?: 'parameters'
  /** Each frame has its own copy. */
  readonly inFrames?: boolean
}

/** The instructions that a system builds. All ranks get the same Program, and `on` selects the parts for some of them. */
export interface Program {
  /**
   * The subgraphs that `run` refers to (default: the training graph, for `gradients`). A rank holds the parameters that its subgraphs read.
   */
  readonly pieces?: Readonly<Record<string, Graph>>
  readonly arrays?: Readonly<Record<string, ArraySpec>>
  /**
   * Parameters that subgraphs read in addition to the model's. They are initialised, trained and saved with the model, but are not
   * evaluated or returned.
   */
  readonly ownParameters?: readonly ParameterSpec[]
  /** Groupings of the ranks. An instruction selects one with `over`. */
  readonly groups?: Readonly<Record<string, readonly (readonly number[])[]>>
  /**
   * Parameters and dropout masks (`mask:…`) that are sharded equally along `dim` over the ranks of a group. With `disk`, a shard is stored
   * on disk. With `columns`, that many consecutive ranks have the same part of dimension 0, and split dimension 1.
   */
  readonly splits?: Readonly<
    Record<string, { readonly dim: number; readonly over: string; readonly columns?: number; readonly disk?: DiskSpec }>
  >
  readonly setup: readonly Instruction[]
  readonly body: readonly Instruction[]
  readonly drain: readonly Instruction[]
  /** The parameter names of each bucket, in the order in which the backward pass finishes them (default: one bucket). */
  readonly buckets?: readonly (readonly string[])[]
  readonly store?: StoreSpec
  /** The only embedding tables whose gradients the subgraphs may return as rows (default: all). tutti sets it. @internal */
  readonly sparseTables?: readonly string[]
  /** Whether replicas may differ between exchanges. Checkpoints then hold the replica of every rank. */
  readonly replicasDiffer: boolean
  /**
   * `serial` declares that the Program learns the same as one worker would from the same batches. All such systems can resume from each
   * other's checkpoints.
   */
  readonly learns?: 'serial'
  /**
   * The divisor of a rank's loss: the weight of the global batch, so that gradients are partial sums, or of its own batch, for local steps.
   */
  readonly divisor: 'global' | 'local'
}

/** Whether a checkpoint needs state from every rank: its own replica, or its compression error. */
export function savesEveryRank(program: Program): boolean {
  return (
    program.replicasDiffer ||
    [...instructionsOf(program)].some((each) => each.do === 'allReduce' && each.codec && errorArrays(each.codec).length > 0)
  )
}

/** Makes the arrays that a Program declares, by name: either those that each frame has, or the others. */
export function declaredArrays<T>({ arrays = {} }: Program, inFrames: boolean, make: (name: string) => T): Record<string, T> {
  const names = Object.keys(arrays).filter((name) => Boolean(arrays[name]?.inFrames) === inFrames)
  return Object.fromEntries(names.map((name) => [name, make(name)]))
}

/** The SHA-256 of a Program's JSON. Workers compare it before they start. */
export function programHash(program: Program): string {
  return sha256Of(JSON.stringify(program))
}

/** Runs `body` on every `period`-th pass of the enclosing `repeat`, counted from 1. */
export function every(period: number, ...body: Instruction[]): Instruction {
  return { loop: 'every', period, body }
}

/** Runs `body` `times` times, or until the workers agree to stop. */
export function repeat(times: number, ...body: Instruction[]): Instruction {
  return { loop: 'repeat', times, body }
}

/** Runs `body` only on these ranks. */
export function on(ranks: number | readonly number[], ...body: Instruction[]): Instruction {
  return { loop: 'on', ranks: typeof ranks === 'number' ? [ranks] : ranks, body }
}

/** Yields all instructions in textual order, and enters each loop once. With `rank`, it yields only those of that rank. */
export function* walk(instructions: readonly Instruction[], rank?: number): Generator<BasicInstruction> {
  for (const instruction of instructions) {
    if (!('loop' in instruction)) yield instruction
    else if (rank === undefined || instruction.loop !== 'on' || instruction.ranks.includes(rank)) yield* walk(instruction.body, rank)
  }
}

/** All loops in textual order, including nested ones. */
export function loopsIn(body: readonly Instruction[]): Loop[] {
  return body.flatMap((each) => ('loop' in each ? [each, ...loopsIn(each.body)] : []))
}

/** The same Program with any number of instructions in the place of each one. Its loops stay. */
export function withReplaced(program: Program, replace: (instruction: BasicInstruction) => readonly Instruction[]): Program {
  const within = (body: readonly Instruction[]): Instruction[] =>
    body.flatMap((each) => ('loop' in each ? [{ ...each, body: within(each.body) }] : replace(each)))
  return { ...program, setup: within(program.setup), body: within(program.body), drain: within(program.drain) }
}

/** Whether each rank takes its steps at its own pace, and synchronises with the others only at the end. */
export function isAsynchronous({ store }: Pick<Program, 'store'>): boolean {
  return store !== undefined && (store.admission.kind === 'ssp' || store.admission.kind === 'asp')
}

/** All instructions of a Program, or those of one rank. */
export function instructionsOf({ setup, body, drain }: Program, rank?: number): Generator<BasicInstruction> {
  return walk([...setup, ...body, ...drain], rank)
}
