/**
 * A model that is cut by layers: its pieces, and what one stage does for one batch. Who is where, and in which order, is up to the system.
 * @packageDocumentation
 */
import { blockRange } from '../../fabric/communicator.ts'
import { ConfigError } from '../../errors.ts'
import { type Graph, isBatchDim } from '../../graph/graph.ts'
import { balance } from '../../graph/transforms/balance.ts'
import { type Boundary, type Cut, cut, type Direction } from '../../graph/transforms/cut.ts'
import { remat, type RematPolicy } from '../../graph/transforms/remat.ts'
import type { BuildContext } from '../program/parts.ts'
import type { Instruction as Any, Loop } from '../program/program.ts'
import { upTo } from '../../up-to.ts'

type Instruction = Exclude<Any, Loop>

/** How a stage runs: on which frame, with which weights, and whether it adds to what other batches left. */
export interface How {
  /** Which of the ranks that share the stage (default the first). */
  readonly replica?: number
  readonly ago?: number
  readonly weights?: string
  readonly adds?: boolean
}

/** The stages of a model. */
export interface Stages {
  readonly pieces: Readonly<Record<string, Graph>>
  /** Receives what stage `k` reads, runs it forward, hands on what others read. */
  forward(k: number, how?: How): Instruction[]
  backward(k: number, how?: How): Instruction[]
}

/** How a model is cut. */
export interface StagesOptions {
  /** Stages that compute their activations again going backward (default `never`). */
  readonly recompute?: RematPolicy | 'never'
  /** Who runs a stage (default: ranks in the order of their stages). */
  rankOf?(stage: number): number
  /** Ranks that share the rows of the first stage, from `rankOf(0)` on (default 1). */
  readonly firstRanks?: number
  /** How much is computed while one byte travels: see `balance`. */
  readonly operationsPerByte?: number
}

/**
 * Cuts the model of a build into stages that take about the same time, where little travels.
 * @throws {ConfigError} when the model has fewer layers than stages
 */
export function stagesOf(context: BuildContext, count: number, options: StagesOptions = {}): Stages {
  const { recompute = 'never', operationsPerByte, firstRanks = 1 } = options
  const { rankOf = (stage) => (stage === 0 ? 0 : firstRanks - 1 + stage) } = options
  const graph = context.graph as Graph
  const whole = cut(
    graph,
    balance(graph, count, operationsPerByte, (stage) => (stage === 0 ? firstRanks : 1)),
  )
  const cutModel = recompute === 'never' ? whole : remat(whole, recompute)
  if (firstRanks === 1) return passingOn(cutModel, rankOf)
  const rows = upTo(firstRanks).map((replica) => blockRange(context.globalBatchSize ?? firstRanks, firstRanks, replica))
  requireRowsFirst(cutModel, context.model?.name ?? 'the model')
  return passingOn(rowByRow(cutModel), rankOf, rows)
}

/** @throws {ConfigError} where a rank of several would not have its rows in one piece: steps of time come first, or parameters travel */
function requireRowsFirst({ segments, edges }: Cut, model: string): void {
  const passed = new Set(edges.filter((edge) => edge.kind !== 'stash' && passesFirst(edge)).map(({ name }) => name))
  const values = segments.flatMap(({ graph }) => graph.outputs).filter(({ name }) => passed.has(name))
  if (values.every(({ shape }) => isBatchDim(shape[0]))) return
  throw new ConfigError(
    `stages: ranks cannot share the first stage of ${model}, which hands on more than rows — expected a network without recurrent layers and shared parameters there (replicas: 1)`,
  )
}

const passesFirst = ({ source, destinations }: Boundary): boolean => source === 0 || destinations.includes(0)

/** What the first stage hands on or gets, stored row after row, so that ranks can have some of the rows. */
function rowByRow({ segments, edges }: Cut): Cut {
  const names = new Set(edges.filter(passesFirst).map(({ name }) => name))
  const plain = ({ layouts = {}, ...graph }: Graph): Graph => ({
    ...graph,
    layouts: Object.fromEntries(Object.entries(layouts).filter(([name]) => !names.has(name))),
  })
  return { edges, segments: segments.map((segment) => ({ ...segment, graph: plain(segment.graph) })) }
}

/** Rows of a batch. */
interface Rows {
  readonly start: number
  readonly end: number
}

/** Values that pass between this rank and another. */
interface Passed {
  readonly values: readonly string[]
  readonly rank: number
  readonly part?: readonly [start: number, end: number]
}

/**
 * The stages of a model that has been cut: each receives what it reads and hands on what others read.
 * @param shares - Rows of each rank of the first stage, where several share it
 */
export function passingOn({ segments, edges }: Cut, rankOf = (stage: number): number => stage, shares: readonly Rows[] = []): Stages {
  const nameOf = (direction: string, stage: number) => `${direction} ${stage}`
  // Where everything is frozen there is nothing to do going backward.
  const pieces = Object.fromEntries(
    segments.flatMap(({ graph: piece, stage, direction }) => (piece.outputs.length > 0 ? [[nameOf(direction, stage), piece]] : [])),
  )
  const others = [...new Set(segments.map(({ stage }) => stage))]
  const isShared = (stage: number): boolean => stage === 0 && shares.length > 1
  /** Whether a value is sent to a stage: not where an earlier one of its rank has it already. */
  const travels = ({ kind, source, destinations }: Boundary, to: number): boolean => {
    if (!destinations.includes(to)) return false
    const there = [source, ...destinations.filter((stage) => (kind === 'error' ? stage > to : stage < to))]
    return there.every((stage) => rankOf(stage) !== rankOf(to))
  }
  const pass = (direction: Direction, kind: Boundary['kind'], stage: number, { replica = 0, ...how }: How): Instruction[] => {
    const ago = how.ago ? { ago: how.ago } : {}
    const own = isShared(stage) ? { part: replica, of: shares.length } : {}
    /** What goes from one stage to another, with the rank at the other end: row by row where either has some of them only. */
    const between = (from: number, to: number, other: number): Passed[] => {
      const passed = edges.filter((edge) => edge.kind === kind && edge.source === from && travels(edge, to))
      if (!isShared(stage) && !isShared(other))
        return passed.length > 0 ? [{ values: passed.map(({ name }) => name), rank: rankOf(other) }] : []
      return passed.flatMap(({ name, elementsPerSample: width }) => {
        const part = ({ start, end }: Rows, first = 0): readonly [number, number] => [width * (start - first), width * (end - first)]
        // A rank of several has its rows at the beginning.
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
