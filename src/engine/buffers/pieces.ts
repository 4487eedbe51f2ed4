/**
 * The compiled subgraphs of one rank. Each is compiled once per batch size and bound once per frame, so a step passes no new buffers to the
 * backend.
 */
import { kernelsFor } from '../../base/kernels/load.ts'
import { paddingOf } from '../../data/dataset.ts'
import type { RankTask } from '../../fabric/launch.ts'
import { gradientPrefix, parameterPrefix } from '../../nn/graph/graph.ts'
import { summedPrefix } from '../../nn/graph/transforms/micro.ts'
import type { NumericArray, F32 } from '../../base/memory/dtype.ts'
import { compileByLength } from '../../nn/compile-by-length.ts'
import { type Model, modelFromJSON } from '../../nn/model.ts'
import { trainingGraph } from '../../nn/training-graph.ts'
import { compile, type CompileOptions } from '../../nn/runtime/compile.ts'
import type { Executable } from '../../nn/runtime/executable.ts'
import type { DeviceStep } from '../device/device-step.ts'
import type { RankMemory } from '../trainer/trainer-parts.ts'
import type { BatchBuffers } from './buffers.ts'
import { type FrameMemory, partOf, pieceOf, type PieceRun, runsOf } from '../program/frames.ts'
import type { Run } from '../program/instructions/batches.ts'
import type { TrainJob } from '../job/job.ts'
import { lossIn, viewsByName } from '../parameters/layout.ts'
import { appliesOwnGradient, type ReadRows, touchedRows, withRowSums } from './row-gradients.ts'

type Named = Record<string, NumericArray>

export class Pieces {
  readonly #memory: RankMemory
  readonly #pieceOf: ReadonlyMap<Run, PieceRun>
  /** One entry per frame. */
  readonly #runs: readonly Map<PieceRun, () => Promise<void>>[]
  /** The table rows that have a gradient from the last run. The update or the `GradientSum` visits only these. */
  readonly touched: ReadRows[] = []
  readonly #appliesOwn: boolean
  readonly #step: DeviceStep | undefined

  private constructor(memory: RankMemory, step: DeviceStep | undefined) {
    const { job, rank, frames, staging } = memory
    this.#memory = memory
    this.#step = step
    this.#runs = frames.map(() => new Map())
    this.#pieceOf = runsOf(job.program, rank.rank, staging.train[0]?.rows.length ?? 1)
    this.#appliesOwn = frames.length === 1 && appliesOwnGradient(job.program, rank.worldSize === 1)
  }

  /** Compiles and binds all subgraphs. It yields while the backend builds its sessions. @param step - Joins the update to the last one */
  static *open(memory: RankMemory, step?: DeviceStep): RankTask<Pieces> {
    const { job } = memory
    const pieces = new Pieces(memory, step)
    const runs = new Set(pieces.#pieceOf.values())
    const arena = new Set([...runs].map(({ graph }) => graph)).size > 1 ? 'shared' : 'own'
    const options = {
      intraOpThreads: job.intraOpThreads,
      plan: job.driverPlan,
      arena,
      ...memory.device?.compiling(memory.masks[0]),
    } as const
    const executables = new Map<string, Executable>()
    for (const run of runs) {
      const batchSize = run.end - run.start
      const { piece, adds = false, part = 0, of = 1 } = run.instruction
      const updating = part === of - 1 ? step?.updating : undefined
      const device = options.device && { device: { ...options.device, rows: step?.rows?.rows, ...updating } }
      const key = `${piece} ${batchSize} ${adds} ${updating !== undefined}`
      const known = executables.get(key)
      const executable = known ?? ((yield compilePiece(job, run, { ...options, ...device, batchSize })) as Executable)
      executables.set(key, executable)
      for (const [frame, bound] of pieces.#runs.entries()) bound.set(run, pieces.#bind(run, executable, frame))
    }
    return pieces
  }

  run(instruction: Run, frame: number): Promise<void> {
    const bound = this.#runs[frame] as Map<PieceRun, () => Promise<void>>
    return (bound.get(this.#pieceOf.get(instruction) as PieceRun) as () => Promise<void>)()
  }

  /** Runs every subgraph once, on whatever the buffers contain. */
  *warmUp(): RankTask {
    for (const bound of this.#runs) for (const run of bound.values()) yield run()
  }

  #bind({ instruction, uses, start, end }: PieceRun, executable: Executable, frame: number): () => Promise<void> {
    const { job, rank, buffers, staging, frames, masks, carried, divisor, device } = this.#memory
    const { layout, optimizer, sumPlan } = job
    const { gradients } = buffers
    const batch = staging.train[frame] as BatchBuffers
    const rows = <A extends NumericArray>(array: A): A => {
      const width = array.length / batch.rows.length
      return array.subarray(start * width, end * width) as A
    }
    const learned = { ...viewsByName(layout, gradients, gradientPrefix), loss: lossIn(layout, gradients) }
    const { values } = frames[frame] as FrameMemory
    const spanning = (instruction.spans ?? []).map((name) => [name, rows(values[name] as NumericArray)] as const)
    const named: Named = {
      ...this.#weights(instruction, frame),
      ...learned,
      ...Object.fromEntries(Object.entries(learned).map(([name, values]) => [summedPrefix + name, values])),
      ...valuesFor(executable, { ...values, ...Object.fromEntries(spanning) }),
      ...Object.fromEntries((masks[frame] ?? []).map(({ name, values, part }) => [name, rows(part?.values ?? values)])),
      ...device?.maskArrays(rows(batch.rows), frame),
      ...this.#step?.arrays,
      ...Object.fromEntries(Object.entries(this.#step?.rows?.arrays ?? {}).map(([name, values]) => [name, rows(values)])),
      ...carried.train.arrays(start, end, batch.rows.length),
      [Object.keys(job.model.inputs)[0] as string]: rows(batch.features),
      target: rows(batch.target),
      weight: rows(batch.weight),
      divisor,
    }
    const bound = executable.bind(named)
    if (this.#step) return () => bound.run()
    if (this.#appliesOwn) this.touched.push(...touchedRows(uses, named, layout, optimizer))
    const exchanged = layout.ranges.filter((range) => sumPlan?.tables.some(({ name }) => name === range.name))
    this.touched.push(...touchedRows(uses, named, { ranges: exchanged }))
    const parts = instruction.adds && Object.fromEntries(uses.map(({ parameter }) => [parameter, values[partOf(parameter)] as F32]))
    const local = uses.filter(({ parameter }) => !exchanged.some(({ name }) => name === parameter))
    return withRowSums(() => bound.run(), local, named, kernelsFor(rank.segment), this.touched, parts || undefined)
  }

  #weights({ weights }: Run, frame: number): Named {
    const { job, buffers, frames, frozen } = this.#memory
    const { parameters } = buffers
    const read = weights === undefined ? parameters : (frames[frame]?.copies[weights] as F32)
    const views = { ...viewsByName(job.layout, read, parameterPrefix), ...frozen }
    // Running statistics are always read from the current parameters, because their "gradient" is the difference from the current value.
    for (const { name, offset, length, update } of job.layout.ranges)
      if (update === 'statistic') views[parameterPrefix + name] = parameters.subarray(offset, offset + length)
    return views
  }
}

/** On texts, the whole training graph runs only up to the longest text of its batch. Subgraphs of a cut model always compute all tokens. */
function compilePiece(job: TrainJob, run: PieceRun, options: CompileOptions): Promise<Executable> {
  const padding = paddingOf(job.rows.visits)
  if (padding === undefined) return compile(run.graph, options)
  const model = modelFromJSON(job.model)
  if (JSON.stringify(trainingGraph(model, job.loss)) !== JSON.stringify(run.whole)) return compile(run.graph, options)
  const tables = run.uses.map(({ parameter }) => parameter)
  const graphOf = (each: Model) =>
    (each === model ? run : pieceOf(trainingGraph(each, job.loss), options.batchSize, run.instruction.adds === true, tables)).graph
  return compileByLength(model, graphOf, padding, options)
}

/** Views of the values between subgraphs, cut to the batch size of this executable. */
export function valuesFor({ inputs, outputs }: Executable, values: Readonly<Named>): Named {
  return Object.fromEntries(
    [...inputs, ...outputs].flatMap(({ name, length }) =>
      name in values ? [[name, (values[name] as NumericArray).subarray(0, length)]] : [],
    ),
  )
}
