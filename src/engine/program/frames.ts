/**
 * A frame holds the buffers of one batch in flight. A rank has as many frames as its Program looks back, and `batch` reuses the oldest one.
 */
import { blockRange } from '../../fabric/communicator.ts'
import {
  bindShape,
  edgePrefix,
  elementCount,
  gradientPrefix,
  type Graph,
  outputNamed,
  rowGradientPrefix,
  rowsPrefix,
} from '../../nn/graph/graph.ts'
import { addingUp } from '../../nn/graph/transforms/micro.ts'
import { type RowUse, sparseRows } from '../../nn/graph/transforms/sparse-rows.ts'
import type { DType, NumericArray, F32 } from '../../base/memory/dtype.ts'
import type { Allocate } from '../../base/memory/allocate.ts'
import type { Run } from './instructions/batches.ts'
import type { ParameterLayout } from '../parameters/layout.ts'
import { localImagesOf, withLocalImages } from './local-images.ts'
import { declaredArrays, instructionsOf, type Program } from './program.ts'

/**
 * The number of frames of a rank: the largest `ago` plus one. A pipeline that sends needs another one, whose messages are in flight while
 * the next batch begins.
 */
export function frameCount(program: Program, rank: number): number {
  let most = 0
  let [streams, sends] = [false, false]
  for (const instruction of instructionsOf(program, rank)) {
    if ('ago' in instruction) most = Math.max(most, instruction.ago ?? 0)
    streams ||= instruction.do === 'batch' && instruction.ahead !== undefined
    sends ||= instruction.do === 'send' || instruction.do === 'write'
  }
  return most + 1 + (streams && sends ? 1 : 0)
}

/** The distinct parts of a global batch that a rank reads, as `[part, of]`. */
export function batchParts(program: Program, rank: number, worldSize: number): readonly (readonly [number, number])[] {
  const parts = new Map<string, readonly [number, number]>()
  for (const instruction of instructionsOf(program, rank)) {
    if (instruction.do !== 'batch') continue
    const { part = rank, of = worldSize } = instruction
    parts.set(`${part}/${of}`, [part, of])
  }
  return [...parts.values()]
}

/** A subgraph as a rank runs it: on some rows of a frame, and with the gradients of tables returned as rows. */
export interface PieceRun {
  readonly instruction: Run
  /** The graph in the Program. */
  readonly whole: Graph
  /** The graph that is compiled. */
  readonly graph: Graph
  readonly uses: readonly RowUse[]
  /** The range of rows in the frame. */
  readonly start: number
  readonly end: number
}

/** The runs of a rank by instruction, for frames of `rows` rows. Instructions that differ only in their frame share an entry. */
export function runsOf(program: Program, rank: number, rows: number): ReadonlyMap<Run, PieceRun> {
  const runs = new Map<Run, PieceRun>()
  const known = new Map<string, PieceRun>()
  const images = localImagesOf(program, rank)
  for (const instruction of instructionsOf(program, rank)) {
    if (instruction.do !== 'run') continue
    const { piece, weights, adds, part = 0, of = 1 } = instruction
    const key = `${piece} ${weights} ${adds === true} ${part}/${of}`
    const run = known.getOrInsertComputed(key, () => {
      const whole = program.pieces?.[piece] as Graph
      const { start, end } = blockRange(rows, of, part)
      const { graph, uses } = pieceOf(whole, end - start, adds === true, program.sparseTables)
      return { instruction, whole, graph: withLocalImages(graph, images), uses, start, end }
    })
    runs.set(instruction, run)
  }
  return runs
}

/** The graph that is compiled for a piece. @param tables - The only tables whose gradients may be returned as rows (default: all) */
export function pieceOf(whole: Graph, rows: number, adds: boolean, tables?: readonly string[]): Pick<PieceRun, 'graph' | 'uses'> {
  const { graph, uses } = sparseRows(whole, rows, tables)
  return { graph: adds ? addingUp(graph) : graph, uses }
}

/** The arrays of one frame, apart from its batch. */
export interface FrameMemory {
  /** The values that subgraphs pass to each other or to the rank, by name. */
  readonly values: Readonly<Record<string, NumericArray>>
  /** The arrays that the Program declares with `inFrames`. */
  readonly copies: Readonly<Record<string, F32>>
}

const handedOn = [edgePrefix, rowsPrefix, rowGradientPrefix]

/**
 * The name of the scratch array in which the row gradients of a table are summed before they are accumulated. This gives the same rounding
 * as a sum over ranks.
 */
export const partOf = (table: string): string => `part:${table}`

/** The dtype and length of the values that a rank's subgraphs pass on, by name. @param rows - Rows per frame */
export function valueSizes(program: Program, rank: number, rows: number): ReadonlyMap<string, readonly [DType, number]> {
  const sizes = new Map<string, readonly [DType, number]>()
  for (const { instruction, whole, graph, uses, start, end } of new Set(runsOf(program, rank, rows).values())) {
    for (const { parameter } of instruction.adds ? uses : []) {
      const { shape } = outputNamed(whole, gradientPrefix + parameter)
      sizes.set(partOf(parameter), ['float32', elementCount(shape.map(Number))])
    }
    for (const { name, shape, dtype } of [...graph.inputs, ...graph.outputs]) {
      if (!handedOn.some((prefix) => name.startsWith(prefix))) continue
      const length = elementCount(bindShape(shape, instruction.spans?.includes(name) ? rows : end - start))
      if (length > (sizes.get(name)?.[1] ?? -1)) sizes.set(name, [dtype, length])
    }
  }
  return sizes
}

/** Allocates the frames of a rank in the model segment. @param rows - Rows per frame */
export function frameMemory(program: Program, rank: number, rows: number, layout: ParameterLayout, allocate: Allocate): FrameMemory[] {
  const sizes = valueSizes(program, rank, rows)
  const make = ([name, [dtype, length]]: readonly [string, readonly [DType, number]]) => [name, allocate(dtype, length, name)] as const
  const isPart = ([name]: readonly [string, unknown]): boolean => name.startsWith(partOf(''))
  // Runs do not overlap, so all frames share these scratch arrays.
  const shared = [...sizes].filter(isPart).map(make)
  const own = [...sizes].filter((size) => !isPart(size))
  return Array.from({ length: frameCount(program, rank) }, () => ({
    values: Object.fromEntries([...shared, ...own.map(make)]),
    copies: declaredArrays(program, true, (name) => allocate('float32', layout.wholeLength, name)),
  }))
}
