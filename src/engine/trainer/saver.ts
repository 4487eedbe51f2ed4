import { CheckpointError, type TuttiError } from '../../base/errors.ts'
import { sumOf } from '../../base/sums.ts'
import { blockRange } from '../../fabric/communicator.ts'
import type { RankTask } from '../../fabric/launch.ts'
import type { TrainBuffers } from '../buffers/buffers.ts'
import {
  beginBest,
  beginTensors,
  type CheckpointManifest,
  type NewManifest,
  openTensors,
  otherLearning,
  publishCheckpoint,
  publishOwn,
  readBestScore,
  readManifest,
  refusalOf,
  removeOthers,
  type Tensors,
  writeTensors,
} from '../checkpoint/checkpoint.ts'
import { CheckpointClock } from '../checkpoint/checkpoint-clock.ts'
import { CheckpointWrites } from '../checkpoint/checkpoint-writes.ts'
import type { Evaluator, ScoreState } from './evaluator.ts'
import { hadOneServer, neighbourArrays, regroup } from './regroup.ts'
import { rescuedState } from './surviving-state.ts'
import type { CheckpointSpec, TrainJob } from '../job/job.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import type { NumericArray, F32 } from '../../base/memory/dtype.ts'
import { isBetter } from '../../nn/metrics.ts'
import { slotNames } from '../../nn/optimizer-spec.ts'
import { type FileWriter, writeFailure } from '../../base/files/replace-file.ts'
import { hasFrozenApart, type ParameterLayout, type ParameterRange, viewsByName } from '../parameters/layout.ts'
import { isAsynchronous, savesEveryRank } from '../program/program.ts'
import { formsOf, type NamedTensor, type TensorForm } from '../../base/files/safetensors.ts'
import { retired, type StoreState } from '../parameter-server/store.ts'
import type { TrainerParts } from './trainer-parts.ts'
import { makeStoreSlots, storeRule } from '../parameter-server/store-rule.ts'

/** The point from which a rank resumes. */
export interface Restored {
  readonly step: number
  /** The state for the parameter server, if there is one. */
  readonly state?: StoreState
  /** A worker was lost before the evaluation of this step was complete. */
  readonly isUnscored?: boolean
}

/**
 * Saves and restores checkpoints: the parameters, the optimiser state and the recurrent state, of one replica, of every rank, or of the
 * parameter server.
 */
export class Saver {
  readonly #parts: TrainerParts
  readonly #evaluator: Evaluator
  readonly checkpoints: CheckpointClock
  /** `agree` has decided that a checkpoint is due. */
  wanted = false
  readonly #writes: CheckpointWrites
  readonly #bestWrites: CheckpointWrites
  /** Step of the best parameters that {@link saveBest} has written. */
  #bestStep = 0

  constructor(parts: TrainerParts, evaluator: Evaluator) {
    this.#parts = parts
    this.#writes = new CheckpointWrites((event) => parts.rank.emit(event))
    this.#bestWrites = new CheckpointWrites((event) => parts.rank.emit(event))
    this.#evaluator = evaluator
    const { job, rank, buffers, shard } = parts
    const arrays = 1 + slotNames(job.optimizer).length + Object.keys(buffers.arrays).length
    const sizeBytes = 4 * shard.whole.wholeLength * arrays * (savesEveryRank(job.program) ? rank.worldSize : 1)
    this.checkpoints = new CheckpointClock(job.checkpoint, rank.now(), rescuedState(job, rank.worldSize) === 'replicas', sizeBytes)
  }

  /** Whether a checkpoint is due. Rank 0's clock decides for all ranks. */
  due(): boolean {
    const { job, rank } = this.#parts
    return job.checkpoint !== undefined && rank.rank === 0 && this.checkpoints.isDue(rank.now())
  }

  *save(step: number): RankTask {
    const { job, rank } = this.#parts
    if (job.checkpoint === undefined) return
    this.wanted = false
    this.checkpoints.saved(rank.now())
    if (job.checkpoint.isOwn) this.#writeOwn(job.checkpoint.dir, step)
    else yield* this.#write(job.checkpoint, step)
    // Recurrent state is saved often. Without a barrier, the other ranks would count their wait for rank 0 as a part of the next step.
    if (job.model.carried && this.#goTogether) yield rank.comm.start({ kind: 'barrier' }, { waitsAtOnce: true, phase: 'checkpoint' })
    this.checkpoints.finished(rank.now())
    this.#parts.device?.mirror.log.leaveOut()
  }

  #writeOwn(dir: string, step: number): void {
    const { job, rank, buffers } = this.#parts
    const tensors = namedTensors(job.layout, savedOf(buffers))
    const described = manifest(job, step, rank.worldSize, this.#evaluator.state)
    if (this.#writes.attempt(step, () => publishOwn(dir, described, tensors))) rank.emit({ type: 'checkpoint', step, dir })
  }

  *#write(checkpoint: CheckpointSpec, step: number): RankTask {
    const { job, rank, store, buffers, shard } = this.#parts
    const perRank = savesEveryRank(job.program)
    const carried = this.#goTogether ? yield* this.#gatherCarried() : {}
    let isWritten = true
    const write = (of: number | undefined, tensors: Tensors): void => {
      isWritten = this.#writes.attempt(step, () => writeTensors(checkpoint.dir, step, of, tensors))
    }
    if (store !== undefined) {
      if (rank.rank !== 0) return
      const state = storeState(job, rank.worldSize, buffers.parameters)
      yield* store.snapshot(state)
      const { clocks } = state
      if (job.program.store?.turns) clocks.fill(step)
      const tensors = namedTensors(job.layout, { ...state, best: buffers.best })
      write(undefined, { ...tensors, ...carried, clocks: { shape: [clocks.length], values: clocks } })
    } else if (!shard.isWhole) {
      const classes = classesOf({ ...savedOf(buffers, buffers.best), arrays: {} })
      isWritten = yield* this.#saveParts(step, classes, (forms) => beginTensors(checkpoint.dir, step, forms), carried)
    } else if (perRank || rank.rank === 0) {
      const best = rank.rank === 0 ? buffers.best : undefined
      write(perRank ? rank.rank : undefined, { ...namedTensors(job.layout, savedOf(buffers, best)), ...carried })
    }
    if (perRank) yield rank.comm.start({ kind: 'barrier' }, { waitsAtOnce: true, phase: 'checkpoint' })
    if (rank.rank !== 0) return
    const described = manifest(job, step, rank.worldSize, this.#evaluator.state)
    let isPublished = false
    if (isWritten) this.#writes.attempt(step, () => (isPublished = publishCheckpoint(checkpoint.dir, described)))
    if (!isPublished) removeOthers(checkpoint.dir)
    else rank.emit({ type: 'checkpoint', step, dir: checkpoint.dir })
  }

  /** Writes the best parameters if a better score has been found since the last call. All ranks call it at the same step. */
  *saveBest(): RankTask {
    const { job, rank, buffers, shard } = this.#parts
    const { best: metric, bestStep: step } = this.#evaluator.state
    const { checkpoint } = job
    if (!checkpoint || checkpoint.isTemporary || !buffers.best || metric === undefined || step === this.#bestStep) return
    this.#bestStep = step
    const { dir, resume } = checkpoint
    const begin = (forms: Readonly<Record<string, TensorForm>>): FileWriter | undefined => {
      // The run that this one resumes may have found better ones after its last checkpoint.
      const kept = resume === dir ? readBestScore(dir) : undefined
      return kept && isBetter(job.metric, kept.metric, metric) ? undefined : beginBest(dir, { step, metric }, forms)
    }
    if (!shard.isWhole) yield* this.#saveParts(step, [['', buffers.best]], begin, {}, this.#bestWrites)
    else if (rank.rank === 0) {
      const tensors = namedTensors(job.layout, { parameters: buffers.best })
      this.#bestWrites.attempt(step, () => {
        using file = begin(formsOf(tensors))
        for (const { values } of Object.values(tensors)) file?.write(bytesOf(values))
        file?.finish(false)
      })
    }
  }

  /**
   * Saves a sharded model in the same form as a whole one, so that any number of ranks can resume from it. The ranks assemble a few tensors
   * at a time, and rank 0 writes them.
   * @param begin - Starts the file on rank 0
   * @returns on rank 0, whether the file was written
   */
  *#saveParts(
    step: number,
    classes: readonly (readonly [string, F32])[],
    begin: (forms: Readonly<Record<string, TensorForm>>) => FileWriter | undefined,
    carried: Tensors,
    writes = this.#writes,
  ): RankTask<boolean> {
    const { rank, buffers, shard } = this.#parts
    const tensors: Record<string, { readonly range: ParameterRange; readonly own: F32 }> = {}
    for (const [prefix, own] of classes) {
      const hasFrozen = own.length > shard.layout.length
      for (const range of shard.whole.ranges) if (hasFrozen || range.update !== 'nothing') tensors[prefix + range.name] = { range, own }
    }
    const forms = Object.entries(tensors).map(([name, { range }]) => {
      return [name, { dtype: 'float32', shape: range.shape, sizeBytes: 4 * range.length }] as const
    })
    let file: FileWriter | undefined
    let failure: TuttiError | undefined
    // The other ranks send their parts whether rank 0 can write them or not.
    const write = (part: () => void): void => {
      if (rank.rank === 0) failure ??= writeFailure(part)
    }
    try {
      write(() => {
        file = begin({ ...Object.fromEntries(forms), ...formsOf(carried) })
      })
      const writeNext = (values: F32): void => write(() => file?.write(bytesOf(values)))
      yield* shard.assembleInTurn(Object.values(tensors), buffers.scored, rank.comm, writeNext)
      for (const { values } of Object.values(carried)) write(() => file?.write(bytesOf(values)))
      write(() => file?.finish(writes === this.#writes))
    } finally {
      file?.[Symbol.dispose]()
    }
    return writes.attempt(step, () => {
      if (failure) throw failure
    })
  }

  /** Whether all ranks are at the same step when they save. In asynchronous systems they are not, so the recurrent state is not saved. */
  get #goTogether(): boolean {
    return !isAsynchronous(this.#parts.job.program)
  }

  /** Gathers the recurrent state of all ranks in rank order, so that any number of ranks can resume from it. */
  *#gatherCarried(): RankTask<Record<string, NamedTensor>> {
    const { job, rank, carried } = this.#parts
    const { train, evaluation } = carried
    const gathered: Record<string, NamedTensor> = {}
    // The recurrent state of evaluation is unused between evaluations, and has room for the global batch.
    for (const [name, whole] of Object.entries(evaluation.written)) {
      // Floating-point addition turns −0 into 0, so this code sums the bit patterns as int32.
      const words = new Int32Array(whole.buffer, whole.byteOffset, whole.length).fill(0)
      this.#ownRows(whole).set(train.written[name] as F32)
      yield rank.comm.start({ kind: 'allReduce', data: words, op: 'sum' }, { waitsAtOnce: true, phase: 'checkpoint' })
      gathered[name] = { shape: [job.globalBatchSize, whole.length / job.globalBatchSize], values: whole }
    }
    return gathered
  }

  /** This rank's rows of an array that covers the global batch. */
  #ownRows(whole: F32): F32 {
    const { job, rank } = this.#parts
    const { start, end } = blockRange(job.globalBatchSize, rank.worldSize, rank.rank)
    const width = whole.length / job.globalBatchSize
    return whole.subarray(start * width, end * width)
  }

  /** Loads a checkpoint into this rank's buffers. It may come from another number of ranks. */
  restore(dir: string): Restored {
    const { job, rank, buffers, store, carried, shard } = this.#parts
    const saved = readManifest(dir)
    checkFits(saved, job, dir)
    using tensors = openTensors(dir, saved, rank.rank % saved.files.length)
    const isRegrouped = saved.perRank && (saved.worldSize !== rank.worldSize || saved.files.length !== rank.worldSize)
    const state = store && storeState(job, rank.worldSize, buffers.parameters)
    const { parameters, slots } = state ?? buffers
    // Of the files per rank, only the first has the best parameters.
    using first = saved.perRank && buffers.best ? openTensors(dir, saved, 0) : undefined
    const withBest = first ?? tensors
    const best = withBest.names.some((name) => name.startsWith(bestPrefix)) ? buffers.best : undefined
    const read = (name: string, into: F32, span?: readonly [number, number]): F32 => {
      const length = (name.startsWith(bestPrefix) ? withBest : tensors).readInto(name, into, span)
      if (length === into.length) return into
      const what = /^slot\d+\//.test(name) ? 'optimiser' : 'model'
      throw new CheckpointError(
        `resume: ${dir} was written with another ${what} — expected ${into.length} elements of ${name}, got ${length} (use the same ${what})`,
      )
    }
    const renewed = isRegrouped ? neighbourArrays(job.program, buffers) : undefined
    const declared = shard.isWhole && state === undefined ? Object.entries(buffers.arrays).filter(([name]) => !renewed?.has(name)) : []
    // A Program's own parameters, such as the classifier of each stage, start again if they belonged to other stages.
    const fresh = saved.programHash === job.learns ? [] : (job.program.ownParameters ?? []).map(({ name }) => name)
    const omitted = new Set(
      saved.state.lacksFrozen ? job.layout.ranges.filter(({ update }) => update === 'nothing').map(({ name }) => name) : [],
    )
    if (omitted.size > 0) best?.set(buffers.parameters)
    for (const [prefix, own] of classesOf({ parameters, slots, best, arrays: Object.fromEntries(declared) })) {
      for (const [name, view] of Object.entries(viewsByName(shard.layout, own))) {
        if (fresh.includes(name) || omitted.has(name)) continue
        if (shard.isWhole) read(prefix + name, view)
        // `scored` is large enough for any whole parameter.
        else shard.take(name, read(prefix + name, buffers.scored.subarray(0, shard.wholeLengthOf(name)), shard.spanOf(name)), own)
      }
    }
    if (isRegrouped || hadOneServer(job.program, saved)) regroup(this.#parts, dir, saved)
    const { train, evaluation } = carried
    for (const [name, view] of Object.entries(train.written)) {
      if (this.#goTogether) view.set(this.#ownRows(read(name, evaluation.written[name] as F32)))
      // Clears the values that the warm-up left.
      else view.fill(0)
    }
    if (state) buffers.parameters.set(state.parameters)
    const score = saved.state.score as unknown as ScoreState
    // With `keepBest`, a best score without its parameters is useless, so it is dropped.
    this.#evaluator.state = buffers.best && !best ? { best: undefined, bestStep: 0, sinceBest: score.sinceBest } : { ...score }
    if (state === undefined) return { step: saved.step, isUnscored: saved.state.isUnscored === true }
    state.clocks.set(clocksOf(saved, tensors.read('clocks')?.values, job, rank.worldSize))
    return { step: state.clocks[rank.rank] as number, state }
  }
}

/** The content of `latest.json` for a job. */
export function manifest(job: TrainJob, step: number, worldSize: number, score: ScoreState, isUnscored = false): NewManifest {
  const { seed, globalBatchSize, driverPlan, steps, recipeWorkers, frozenHash } = job
  const state = {
    score,
    seed,
    globalBatchSize,
    rows: job.rows.rows,
    optimizer: job.optimizer.kind,
    driverPlan,
    steps,
    recipeWorkers,
    isUnscored,
    frozenHash,
    ...(hasFrozenApart(job.layout) && { lacksFrozen: true }),
  }
  return { step, worldSize, programHash: job.learns, perRank: savesEveryRank(job.program), state }
}

/** The flat arrays that a checkpoint holds. */
type SavedArrays = Pick<TrainBuffers, 'parameters'> & Partial<Pick<TrainBuffers, 'slots' | 'best' | 'arrays'>>

/** Reads no other buffer, because a GPU would download it. */
const savedOf = ({ parameters, slots, arrays }: TrainBuffers, best?: F32): SavedArrays => ({ parameters, slots, arrays, best })

/** Flat arrays as named tensors, without padding or tail. */
export function namedTensors(layout: ParameterLayout, saved: SavedArrays): Tensors {
  const shapes = new Map(layout.ranges.map(({ name, shape }) => [name, shape]))
  return Object.fromEntries(
    classesOf(saved).flatMap(([prefix, flat]) =>
      Object.entries(viewsByName(layout, flat)).map(([name, values]) => [prefix + name, { shape: shapes.get(name) as number[], values }]),
    ),
  )
}

const bestPrefix = 'best/'

/** The flat arrays with the prefixes of their tensor names, in file order. */
function classesOf({ parameters, slots = [], best, arrays = {} }: SavedArrays): readonly (readonly [string, F32])[] {
  return [
    ['', parameters],
    ...slots.map((slot, index) => [`slot${index}/`, slot] as const),
    ...(best ? [[bestPrefix, best] as const] : []),
    ...Object.entries(arrays).map(([name, flat]) => [`${name}/`, flat] as const),
  ]
}

/** Allocates the state of a parameter server. It starts as a copy of `parameters`, because the server does not hold the frozen ones. */
function storeState(job: TrainJob, worldSize: number, parameters: F32): StoreState {
  return {
    parameters: parameters.slice(),
    slots: makeStoreSlots(storeRule(job), () => new Float32Array(job.layout.length)),
    clocks: new Int32Array(worldSize),
  }
}

/** The number of steps that each rank had completed. */
function clocksOf(saved: CheckpointManifest, clocks: NumericArray | undefined, { program, steps }: TrainJob, worldSize: number): number[] {
  if (clocks?.length !== worldSize) return Array.from({ length: worldSize }, () => saved.step)
  // A retired rank had taken all steps of its run, but this run may have more. A negative clock is retired too.
  const ended = saved.state.steps as number
  const own = Array.from(clocks, (clock) => Math.min(clock === retired || clock < 0 ? ended : clock, steps))
  // Turns begin at one step for all ranks, even if the saved clocks differ.
  if (program.store?.turns) return own.fill(Math.floor(sumOf(own) / worldSize))
  // In a synchronous system, the server holds the last step that all ranks completed.
  return isAsynchronous(program) ? own : own.fill(Math.min(...own))
}

function checkFits(saved: CheckpointManifest, job: TrainJob, dir: string): void {
  const refuse = refusalOf(dir)
  // A value that the checkpoint lacks cannot be compared.
  const { seed, globalBatchSize, rows = job.rows.rows, optimizer = job.optimizer.kind } = saved.state
  // This check comes first, because the default of `globalBatchSize` depends on the rows.
  if (rows !== job.rows.rows) throw refuse('rows', rows, job.rows.rows, 'use the same, so that their order continues')
  if (globalBatchSize !== job.globalBatchSize) throw refuse('globalBatchSize', globalBatchSize, job.globalBatchSize, 'use the same')
  // An optimiser without state can resume from any other.
  if (optimizer !== job.optimizer.kind && slotNames(job.optimizer).length > 0)
    throw refuse('the optimiser', optimizer, job.optimizer.kind, 'use the same, because its state is restored')
  if (seed !== job.seed) throw refuse('seed', seed, job.seed, 'use the same, so that the order of the rows continues')
  const { frozenHash = job.frozenHash, lacksFrozen } = saved.state
  if ((lacksFrozen || hasFrozenApart(job.layout)) && frozenHash !== job.frozenHash)
    throw refuse('frozen weights with the fingerprint', frozenHash, job.frozenHash ?? 'none', 'use the model with which the run began')
  if (saved.perRank !== savesEveryRank(job.program) && !job.checkpoint?.isOwn && !hadOneServer(job.program, saved)) {
    const kind = (differ: boolean) => (differ ? 'replicas that differ from rank to rank' : 'one replica for all ranks')
    throw refuse('a system that keeps', kind(saved.perRank), kind(savesEveryRank(job.program)), 'use the system that wrote it')
  }
  if (saved.programHash !== job.learns && saved.programHash !== job.resumedHash)
    throw otherLearning(saved, job.learns, dir, 'a Program that learns differently', 'use the system and the options that wrote it')
}
