/**
 * One rank that trains a network. It gives the instructions their arrays, frames and parameter server, and handles reports, evaluations and
 * checkpoints. The loss is Σ wᵢ·ℓᵢ / divisor, so the sum of the ranks' gradients is the gradient of the global batch.
 */
import type { RankEnvironment, RankTask } from '../../fabric/launch.ts'
import { edgePrefix } from '../../nn/graph/graph.ts'
import { kernelsOnThreads } from '../../base/kernels/update-threads.ts'
import type { Kernels } from '../../base/kernels/kernels.ts'
import { learningRateAt } from '../../nn/schedule.ts'
import type { F64 } from '../../base/memory/dtype.ts'
import { shareOfSite } from '../rows/site-batches.ts'
import { frameRows } from '../buffers/buffers.ts'
import { CodedSum } from '../exchange/coded-sum.ts'
import type { GradientSum } from '../exchange/gradient-sum.ts'
import type { OverlapQueue } from '../exchange/overlap.ts'
import { updatedLayout } from '../exchange/sum-plan.ts'
import type { DeviceAlgebra } from '../device/device-algebra.ts'
import type { DiskTable } from '../disk/disk-table.ts'
import { Evaluator, type Moment } from './evaluator.ts'
import type { Machine } from '../program/executor.ts'
import { Exchanges } from '../program/exchanges.ts'
import { FrameRing } from './frame-ring.ts'
import type { TrainJob } from '../job/job.ts'
import { lossIn, type ParameterLayout, type ParameterRange, tail } from '../parameters/layout.ts'
import { clipGradient } from '../parameters/clip-gradient.ts'
import { lbfgsAccepted } from '../parameters/lbfgs.ts'
import type { Factor } from '../program/instructions/algebra.ts'
import type { Run } from '../program/instructions/batches.ts'
import type { Work, WorkingRank } from '../program/instructions/rule.ts'
import { type BasicInstruction, ruleOf } from '../program/instructions/table.ts'
import { instructionsOf, isAsynchronous, walk } from '../program/program.ts'
import type { RankResult } from '../job/rank-result.ts'
import { type Restored, Saver } from './saver.ts'
import { type NamedArrays, namedArrays } from './named-arrays.ts'
import { OwnTurns } from './own-turns.ts'
import { stepReports } from './step-reports.ts'
import { skip } from '../program/instructions/stores.ts'
import { waitFor } from '../roles/role.ts'
import { StepMarks } from './step-marks.ts'
import { StepClock } from '../program/step-clock.ts'
import type { StoreClient } from '../parameter-server/store.ts'
import type { TrainerParts } from './trainer-parts.ts'
import { applyRule } from '../parameters/update-rule.ts'
import { blockSeconds, secondsFor } from '../job/virtual-costs.ts'

/** The stop flag for a diverged loss. It is larger than any sum of ordinary stop flags. */
const diverged = 1 << 20

export class Trainer implements Machine, WorkingRank {
  readonly #parts: TrainerParts
  readonly #rank: RankEnvironment
  /** The disk reads that have already been charged to the clock of `virtual`. */
  #chargedReads = 0
  readonly job: TrainJob
  readonly rows: number
  readonly kernels: Kernels
  readonly clock: StepClock
  readonly overlap: OverlapQueue | undefined
  readonly coded: CodedSum | undefined
  readonly algebra: DeviceAlgebra | undefined
  readonly gradientSum: GradientSum | undefined
  readonly #updated: ParameterLayout
  readonly store: StoreClient | undefined
  readonly exchanges: Exchanges
  readonly frames: FrameRing
  readonly array: NamedArrays['array']
  readonly flat: NamedArrays['flat']
  readonly elements: NamedArrays['elements']
  readonly #withTail: NamedArrays['withTail']
  readonly evaluator: Evaluator
  readonly saver: Saver
  readonly news = new Set<string>()
  /** A histogram: the number of gradients for each staleness. */
  readonly staleness: Record<number, number> = {}
  step = 0
  skipped = 0
  stopping = false
  interrupted = false
  divergedAt: number | undefined
  /** Empty until the first `deal`; the ranks take turns until then. */
  owners: readonly number[] = []
  lastSummed = 'gradients'
  readonly #report: ReturnType<typeof stepReports>
  /** Present while the parameter server assigns this rank's batches. */
  #turns: OwnTurns | undefined
  readonly #marks: StepMarks

  constructor(parts: TrainerParts) {
    const { job, rank, coded } = parts
    this.#parts = parts
    this.#rank = rank
    this.job = job
    this.rows = frameRows(job, rank.worldSize, rank.rank)
    this.kernels = kernelsOnThreads(rank.segment, rank.isVirtual ? 1 : job.intraOpThreads)
    this.clock = new StepClock(() => rank.now(), rank.rank, job.steps, !rank.isVirtual)
    this.overlap = parts.onDevices ? undefined : parts.overlap
    this.algebra = parts.onDevices?.algebra
    this.store = parts.store
    this.coded = coded && new CodedSum(coded, this)
    this.gradientSum = parts.gradientSum
    this.#updated = updatedLayout(job, rank.rank, rank.worldSize)
    this.#marks = new StepMarks(parts, this.kernels)
    this.evaluator = new Evaluator(parts, this.kernels, this.#marks.mark)
    this.saver = new Saver(parts, this.evaluator)
    this.exchanges = new Exchanges(job.program, rank, parts.onDevices)
    this.frames = new FrameRing(parts, this.kernels)
    const arrays = namedArrays(parts, this.frames)
    this.array = arrays.array
    this.flat = arrays.flat
    this.elements = arrays.elements
    this.#withTail = arrays.withTail
    this.#report = stepReports(job, rank, this.clock)
    this.#turns = job.program.store?.turns && new OwnTurns(job, rank.rank, rank.worldSize)
  }

  /** Resumes from a checkpoint. The run stops at once if the restored scores already meet the stopping rule. */
  *goOn({ step, isUnscored }: Restored): RankTask {
    this.step = step
    this.#turns?.startAt(step)
    this.clock.start()
    const missed = isUnscored && [...walk(this.job.program.body)].find((each) => each.do === 'evaluate')
    if (missed) yield* this.evaluate(missed.of)
    this.evaluator.resumedAt = step
    this.stopping = this.evaluator.satisfied
  }

  perform(instruction: BasicInstruction): Work {
    this.#marks.before(instruction, this.step, this.#isOver)
    const rule = ruleOf(instruction)
    if (this.job.costs) this.#rank.advance(secondsFor(rule.charge?.(instruction, this), this.job.costs))
    return rule.perform(instruction, this)
  }

  get #isOver(): boolean {
    return this.stopping || this.step === this.job.steps
  }

  takes(portion: number): boolean {
    return (this.owners[portion] ?? portion % this.#rank.worldSize) === this.#rank.rank
  }

  /** The number of completed epochs, with a fraction. */
  get epoch(): number {
    return this.step / this.job.stepsPerEpoch
  }

  /** The learning rate of the current step. */
  get rate(): number {
    return learningRateAt(this.job.schedule, this.job.optimizer.learningRate, this.step, this.job.steps)
  }

  rangeOf(name: string): ParameterRange {
    return this.job.layout.ranges.find((range) => range.name === name) as ParameterRange
  }

  diskOf(name: string): DiskTable | undefined {
    return this.#parts.shard.tables.get(name)
  }

  isNews(name: string): boolean {
    return this.news.has(name)
  }

  /** Blocks of tables on disk that steps have read. */
  get #blockReads(): number {
    return [...this.#parts.shard.tables.values()].reduce((sum, { blockReads }) => sum + blockReads, 0)
  }

  run(instruction: Run): Promise<void> {
    this.gradientSum?.clear()
    const reads = this.#blockReads
    this.#rank.advance(blockSeconds * (reads - this.#chargedReads))
    this.#chargedReads = reads
    const { pieces, device, deviceStep } = this.#parts
    deviceStep?.prepare(this.rate, this.step + 1)
    const running = pieces.run(instruction, this.frames.at(instruction.ago))
    if (device === undefined || this.#rank.isVirtual) return running
    // Compiling and checking are not training.
    return running.then(() => this.clock.rebook(device.mirror.log.takePreparingSeconds(), 'compute', 'other'))
  }

  factor(factor: Factor): number {
    if (typeof factor === 'number') return factor
    if ('share' in factor && this.job.rows.owners) return factor.share * shareOfSite(this.job.rows, this.#rank.rank)
    if ('share' in factor) return (factor.share * this.frames.batch.rows.length) / this.job.globalBatchSize
    if ('rate' in factor) return factor.rate * this.rate
    return factor.falling / (this.step + 1) ** factor.power
  }

  beforeSum(name: string): void {
    if (name.startsWith(edgePrefix)) return
    this.lastSummed = name
    const flat = this.#withTail(name)
    const { bound, device, onDevices, job } = this.#parts
    const at = job.layout.length
    if (name !== 'gradients' && onDevices) device!.mirror.copy(lossIn(job.layout, bound.gradients), lossIn(job.layout, flat))
    else if (name !== 'gradients') flat[at + tail.loss] = (bound.gradients[at + tail.loss] as number) / this.#rank.worldSize
    flat[at + tail.stop] = this.#wish
    flat[at + tail.save] = this.saver.due() ? 1 : 0
    flat[at + tail.share] = this.frames.share
  }

  /** This rank's stop flag: 0, 1 if it was asked to stop, or `diverged`. */
  get #wish(): number {
    if (this.divergedAt !== undefined) return diverged
    return this.#rank.stopRequested() ? 1 : 0
  }

  *agree(by: 'tail' | 'exchange' | 'alone'): RankTask {
    let stop = this.#wish
    let save = this.saver.due()
    if (by === 'tail') {
      const flat = this.#withTail(this.lastSummed)
      stop = flat[this.job.layout.length + tail.stop] as number
      // With a parameter server, rank 0 saves alone, and its flag may have missed the sum.
      if (this.store === undefined || this.job.model.carried) save = (flat[this.job.layout.length + tail.save] as number) > 0
    } else if (by === 'exchange') {
      const { wishes } = this.#parts.buffers
      wishes[0] = stop
      wishes[1] = save ? 1 : 0
      wishes[2] = this.#progress
      yield this.exchanges.agreeOn(wishes)
      if (this.#turns) this.#endTurns(wishes[2])
      stop = wishes[0] as number
      save = wishes[1] > 0
    }
    if (stop > 0) this.stopping = this.interrupted = true
    if (stop >= diverged) this.divergedAt ??= this.step
    this.saver.wanted = save
  }

  /** All ranks have ended their turns, and continue from the same step. */
  #endTurns(step: number): void {
    this.#turns = undefined
    this.step = step
    if (step > this.evaluator.resumedAt) this.#report(step, this.#loss())
  }

  get sharesNorm(): boolean {
    return this.job.gradClipNorm !== undefined && !this.#parts.shard.isWhole
  }

  get sums(): F64 {
    return this.#parts.buffers.sums.subarray(0, 1)
  }

  get ownRanges(): readonly ParameterRange[] {
    return this.#parts.shard.ownRanges
  }

  /** Applies the optimiser to this rank's replica, or to its slice of the replica that all threads share. */
  update(): RankTask | undefined {
    const { buffers, deviceUpdate, deviceStep } = this.#parts
    if (deviceStep) return undefined
    const { layout, optimizer, sharesReplica } = this.job
    // The number of updates that this rank has applied, for the bias correction of Adam.
    const count = this.step - this.skipped + 1
    if (deviceUpdate) return waitFor(deviceUpdate(this.rate, count))
    if (!this.sharesNorm) clipGradient(this.kernels, buffers.gradients, layout, this.job)
    const remaining = this.coded?.remainingRule
    const { mark, rescuesOwn } = this.#marks
    mark.begin()
    applyRule(
      this.kernels,
      remaining?.optimizer ?? optimizer,
      this.#updated,
      buffers.parameters,
      buffers.gradients,
      remaining?.slots ?? buffers.slots,
      this.rate,
      count,
      0,
      layout.length,
      buffers.gradients[layout.length + tail.loss],
      (this.gradientSum ?? this.#parts.pieces).touched,
    )
    if (optimizer.kind === 'lbfgs' && this.step + 1 === this.job.steps) {
      this.kernels.copy(lbfgsAccepted(buffers.slots), buffers.parameters.subarray(0, layout.length))
    }
    for (const table of this.#parts.shard.tables.values()) table.putBack(this.rate)
    if (rescuesOwn) return undefined
    if (this.divergedAt === undefined) mark.set('step', this.step + 1)
    mark.end()
    return sharesReplica ? this.#meet() : undefined
  }

  /** Waits until every slice of the shared replica is updated. */
  *#meet(): RankTask {
    const from = this.clock.now()
    yield this.exchanges.comm.start({ kind: 'barrier' }, { waitsAtOnce: true, phase: 'update' })
    this.clock.bookWait(from)
  }

  report(): RankTask | undefined {
    this.step++
    const { lateLosses, job } = this.#parts
    // Other arrays than the gradient carry the mean loss of each rank, which the host would have divided before the sum.
    const divisor = this.lastSummed === 'gradients' ? 1 : this.#rank.worldSize
    lateLosses?.add(this.step, lossIn(job.layout, this.#withTail(this.lastSummed)), divisor, this.#noteLoss)
    if (this.#isOver) this.#finishSteps()
    if (this.store !== undefined) this.staleness[this.store.lead] = (this.staleness[this.store.lead] ?? 0) + 1
    this.clock.endStep(this.storeClock)
    this.#parts.device?.mirror.log.endStep()
    if (lateLosses) return undefined
    const loss = this.#loss()
    if (!Number.isFinite(loss)) this.divergedAt ??= this.step
    this.#marks.afterStep(this.step, this.divergedAt !== undefined)
    // Until the replicas of sites are first summed, the loss is that of one site.
    const isPrivate = this.job.rows.owners && this.job.program.replicasDiffer && this.lastSummed === 'gradients'
    this.#report(this.#progress, isPrivate ? Number.NaN : loss)
    return this.#turns?.isOverAt(this.storeClock) ? this.#nextTurn(this.#turns) : undefined
  }

  /** Gets the losses of a device, which arrive some steps late. */
  readonly #noteLoss = (step: number, loss: number): void => {
    if (!Number.isFinite(loss)) this.divergedAt ??= step
    this.#report(step, loss)
  }

  /** Waits for the steps that a device has not finished. This is training, whichever instruction needs it. */
  #finishSteps(): void {
    if (!this.#parts.lateLosses) return
    const from = this.clock.now()
    this.#parts.lateLosses.finish(this.#noteLoss)
    this.clock.rebook(this.clock.now() - from, 'other', 'compute')
  }

  /** Begins the next turn. If the last one has completed the step of an evaluation, this rank takes its snapshot. */
  *#nextTurn(turns: OwnTurns): RankTask {
    const { storeClock } = this
    const { length } = turns
    yield* this.store!.nextTurn(turns.turn, storeClock)
    skip(this, turns.step - this.step)
    if (turns.choosesRows) this.frames.part = turns.part
    else this.frames.lag = this.skipped
    const { evaluateEvery: period, steps, stepsPerEpoch } = this.job
    const before = turns.progressAt(storeClock - length)
    const last = Math.min(turns.progressAt(storeClock), steps - 1)
    for (let step = before - (before % period) + period; step <= last; step += period)
      yield* this.evaluator.takeSnapshot({ step, epoch: step / stepsPerEpoch, time: this.clock.trainSeconds })
  }

  get storeClock(): number {
    return this.#turns ? this.step - this.skipped : this.step
  }

  /** The completed steps of the run. With turns, `step` only describes this rank's batch. */
  get #progress(): number {
    return this.#turns ? Math.max(1, this.#turns.progressAt(this.storeClock)) : this.step
  }

  /** The mean loss of the last step: over the global batch if the ranks summed it, and otherwise over this rank's rows. */
  #loss(): number {
    const at = this.job.layout.length + tail.loss
    const { program } = this.job
    if (!isAsynchronous(program)) return this.#withTail(this.lastSummed)[at] as number
    const own = this.#parts.bound.gradients[at] as number
    // A part of the last batch of an epoch may be empty.
    return program.divisor === 'local' ? own : own / (this.frames.share || 1)
  }

  *evaluate(of: string): RankTask {
    this.#finishSteps()
    if (of === 'snapshots') yield* this.evaluator.scoreSnapshots()
    else yield* this.evaluator.evaluate(of, this.moment)
    if (this.evaluator.satisfied) this.stopping = true
    yield* this.saver.saveBest()
    this.#parts.device?.mirror.log.leaveOut()
  }

  get moment(): Moment {
    return { step: this.step, epoch: this.epoch, time: this.clock.trainSeconds }
  }

  checkpoint(always: boolean): RankTask | undefined {
    const isNeeded = always ? this.interrupted || !this.job.checkpoint?.isTemporary : this.saver.wanted
    if (!isNeeded) return undefined
    this.#finishSteps()
    // In a pipeline, only the last stage has seen these losses.
    if (this.#parts.onDevices && this.#hasAnyDiverged()) this.divergedAt ??= this.step
    // A diverged model must not overwrite a good checkpoint. If every rank writes a file, all skip it once they have agreed to stop.
    if (this.divergedAt !== undefined && (this.stopping || !this.job.program.replicasDiffer)) return undefined
    // The other ranks wait while rank 0 writes the last checkpoint, which is not training.
    if (always && this.#isOver && !this.#rank.isVirtual) this.clock.stop()
    return this.saver.save(this.#progress)
  }

  #hasAnyDiverged(): boolean {
    const { wishes } = this.#parts.buffers
    wishes[0] = Number(this.divergedAt !== undefined)
    this.exchanges.agreeOn(wishes).wait()
    return wishes[0] > 0
  }

  /** Runs the first batch without updating anything, so that sessions and caches are warm before the clock starts. */
  *warmUp(): RankTask {
    if (this.job.warmUpSteps === 0 || this.#parts.deviceStep) return
    const first = [...instructionsOf(this.job.program, this.#rank.rank)].find((each) => each.do === 'batch')
    if (first !== undefined) this.frames.begin(first, this.step)
    using _ = this.#parts.device?.mirror.rehearse(this.#parts.frames.length > 1 ? 'all' : 'edges')
    for (let n = 0; n < this.job.warmUpSteps; n++) yield* this.#parts.pieces.warmUp()
    this.#parts.device?.mirror.log.leaveOut()
  }

  /** The result of this rank, without its parameters. */
  result(): RankResult {
    return {
      steps: this.step,
      interrupted: this.interrupted,
      ...(this.divergedAt === undefined ? {} : { divergedAt: this.divergedAt }),
      ...this.clock.times(),
      savingSeconds: this.saver.checkpoints.savingSeconds,
      device: this.#parts.device?.mirror.log.summary,
      ...(this.store ? { staleness: this.staleness } : {}),
      ...(this.#parts.shard.tables.size > 0 ? { blockReads: this.#blockReads } : {}),
    }
  }
}
