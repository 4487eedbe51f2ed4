/**
 * Cuts a model into pipeline stages, and gives the instructions of one stage for one batch. The system decides the schedule and which rank
 * runs which stage.
 */
import { blockRange } from '../../fabric/communicator.ts'
import { ConfigError } from '../../base/errors.ts'
import { type Graph, isBatchDim } from '../../nn/graph/graph.ts'
import { balance } from '../../nn/graph/transforms/balance.ts'
import { type Boundary, type Cut, cut, type Direction } from '../../nn/graph/transforms/cut.ts'
import { remat, type RematPolicy } from '../../nn/graph/transforms/remat.ts'
import type { BuildContext } from '../program/parts.ts'
import type { Instruction as Any, Loop } from '../program/program.ts'
import { upTo } from '../../base/up-to.ts'
import type { RowRange } from '../../data/rows/row-numbers.ts'

type Instruction = Exclude<Any, Loop>

/** How a stage runs: on which frame, with which weights, and whether it accumulates gradients. */
export interface How {
  /** The index among the workers that share the stage (default: 0). */
  readonly replica?: number
  readonly ago?: number
  readonly weights?: string
  readonly adds?: boolean
}

/** The stages of a model. */
export interface Stages {
  readonly pieces: Readonly<Record<string, Graph>>
  /** Receives the inputs of stage `k`, runs its forward pass, and sends its outputs. */
  forward(k: number, how?: How): Instruction[]
  backward(k: number, how?: How): Instruction[]
}

/** How a model is cut. */
export interface StagesOptions {
  /** Which stages recompute their activations in the backward pass (default: `never`). */
  readonly recompute?: RematPolicy | 'never'
  /** The rank that runs a stage (default: ranks in the order of their stages). */
  rankOf?(stage: number): number
  /** The number of workers that share the rows of the first stage, beginning at `rankOf(0)` (default: 1). */
  readonly firstRanks?: number
  /** The floating-point operations that take as long as sending one byte; see `balance`. */
  readonly operationsPerByte?: number
}

/**
 * Cuts a model into stages that take about the same time and exchange little data.
 * @throws {ConfigError} if the model has fewer layers than stages
 */
export function stagesOf(context: BuildContext, count: number, options: StagesOptions = {}): Stages {
  const { recompute = 'never', operationsPerByte, firstRanks = 1 } = options
  const { rankOf = (stage) => (stage === 0 ? 0 : firstRanks - 1 + stage) } = options
  const graph = context.graph as Graph
  const batch = context.globalBatchSize ?? firstRanks
  const whole = cut(graph, balance(graph, count, operationsPerByte, { replicas: firstRanks, rows: batch }))
  const cutModel = recompute === 'never' ? whole : remat(whole, recompute)
  if (firstRanks === 1) return passingOn(cutModel, rankOf)
  const rows = upTo(firstRanks).map((replica) => blockRange(batch, firstRanks, replica))
  requireRowsFirst(cutModel, context.model?.name ?? 'the model')
  return passingOn(rowByRow(cutModel), rankOf, rows)
}

/** @throws {ConfigError} if a value that enters or leaves the first stage does not have the batch as its first dimension */
function requireRowsFirst({ segments, edges }: Cut, model: string): void {
  const passed = new Set(edges.filter((edge) => edge.kind !== 'stash' && passesFirst(edge)).map(({ name }) => name))
  const values = segments.flatMap(({ graph }) => graph.outputs).filter(({ name }) => passed.has(name))
  if (values.every(({ shape }) => isBatchDim(shape[0]))) return
  throw new ConfigError(
    `stages: workers cannot share the first stage of ${model}, because it passes on more than activations — expected a network without recurrent layers and shared parameters there (replicas: 1)`,
  )
}

const passesFirst = ({ source, destinations }: Boundary): boolean => source === 0 || destinations.includes(0)

/** Stores the values that enter or leave the first stage in row-major order, so that they can be split by rows. */
function rowByRow({ segments, edges }: Cut): Cut {
  const names = new Set(edges.filter(passesFirst).map(({ name }) => name))
  const plain = ({ layouts = {}, ...graph }: Graph): Graph => ({
    ...graph,
    layouts: Object.fromEntries(Object.entries(layouts).filter(([name]) => !names.has(name))),
  })
  return { edges, segments: segments.map((segment) => ({ ...segment, graph: plain(segment.graph) })) }
}

/** Values that pass between this rank and another. */
interface Passed {
  readonly values: readonly string[]
  readonly rank: number
  readonly part?: readonly [start: number, end: number]
}

/**
 * Builds the instructions for the stages of a cut model, including their sends and receives.
 * @param shares - The rows of each rank of the first stage, if several share it
 */
export function passingOn({ segments, edges }: Cut, rankOf = (stage: number): number => stage, shares: readonly RowRange[] = []): Stages {
  const nameOf = (direction: string, stage: number) => `${direction} ${stage}`
  // A stage whose parameters are all frozen has no backward pass.
  const pieces = Object.fromEntries(
    segments.flatMap(({ graph: piece, stage, direction }) => (piece.outputs.length > 0 ? [[nameOf(direction, stage), piece]] : [])),
  )
  const others = [...new Set(segments.map(({ stage }) => stage))]
  const isShared = (stage: number): boolean => stage === 0 && shares.length > 1
  /** Whether a value must be sent to a stage. It need not if an earlier stage on the same rank has it. */
  const travels = ({ kind, source, destinations }: Boundary, to: number): boolean => {
    if (!destinations.includes(to)) return false
    const there = [source, ...destinations.filter((stage) => (kind === 'error' ? stage > to : stage < to))]
    return there.every((stage) => rankOf(stage) !== rankOf(to))
  }
  const pass = (direction: Direction, kind: Boundary['kind'], stage: number, { replica = 0, ...how }: How): Instruction[] => {
    const ago = how.ago ? { ago: how.ago } : {}
    const own = isShared(stage) ? { part: replica, of: shares.length } : {}
    /** The values that pass between two stages, and the rank at the other end. They are split by rows if either stage is shared. */
    const between = (from: number, to: number, other: number): Passed[] => {
      const passed = edges.filter((edge) => edge.kind === kind && edge.source === from && travels(edge, to))
      if (!isShared(stage) && !isShared(other))
        return passed.length > 0 ? [{ values: passed.map(({ name }) => name), rank: rankOf(other) }] : []
      return passed.flatMap(({ name, elementsPerSample: width }) => {
        const part = ({ start, end }: RowRange, first = 0): readonly [number, number] => [width * (start - first), width * (end - first)]
        // A rank that shares a stage keeps its rows at the start of its buffer.
        if (isShared(stage)) return { values: [name], rank: rankOf(other), part: part(shares[replica]!, shares[replica]!.start) }
        return shares.map((rows, i): Passed => ({ values: [name], rank: rankOf(other) + i, part: part(rows) }))
      })
    }
    const received = others.flatMap((from) => between(from, stage, from))
    const sent = others.flatMap((to) => between(stage, to, to))
    const piece = nameOf(direction, stage)
    return [
      ...received.map(({ rank, ...values }): Instruction => ({ do: 'recv', ...values, from: rank, ...ago })),
      ...(piece in pieces ? [{ do: 'run', piece, ...how, ...own } as const] : []),
      ...sent.map(({ rank, ...values }): Instruction => ({ do: 'send', ...values, to: rank, ...ago })),
    ]
  }
  return {
    pieces,
    forward: (stage, how = {}) => pass('forward', 'activation', stage, how),
    backward: (stage, how = {}) => pass('backward', 'error', stage, how),
  }
}
