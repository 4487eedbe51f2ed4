import type { AllReduceAlgorithm, Communicator, Request } from '../../fabric/communicator.ts'
import type { RankTask, Transfer } from '../../fabric/launch.ts'
import type { VirtualGroup } from '../../fabric/virtual/virtual-group.ts'
import type { TrafficCounter } from '../../fabric/wrappers/counting.ts'
import type { DType, F32, NumericArray } from '../../base/memory/dtype.ts'
import { frameRows } from '../buffers/buffers.ts'
import { keptForms } from '../exchange/coded-sum.ts'
import type { CodecSpec } from '../compression/table.ts'
import { denseStart, messageLength, type SumPlan } from '../exchange/sum-plan.ts'
import type { Machine } from '../program/executor.ts'
import { Exchanges, type Group } from '../program/exchanges.ts'
import { valueSizes } from '../program/frames.ts'
import { ParameterShard } from '../sharding/parameter-shard.ts'
import type { CodedSums, TimedRank, Work } from '../program/instructions/rule.ts'
import { type BasicInstruction, ruleOf } from '../program/instructions/table.ts'
import type { TrainJob } from '../job/job.ts'
import { secondsFor } from '../job/virtual-costs.ts'
import { exchangedRange } from '../parameters/layout.ts'
import { StepClock } from '../program/step-clock.ts'
import type { StoreClocks } from '../parameter-server/store-clocks.ts'
import { messageBytes, ownerCount } from '../parameter-server/store-messages.ts'

/** An interval in which a rank computed. */
export type Span = readonly [from: number, to: number]

/** The state that all ranks of a simulation share. */
export interface SimulatedWorld {
  readonly job: TrainJob
  readonly worldSize: number
  readonly group: VirtualGroup
  readonly clocks: StoreClocks
  /** A buffer of at least this size, which all arrays share. Untouched pages use no memory. */
  memory(bytes: number): ArrayBuffer
  /** The intervals in which the ranks computed. */
  readonly spans: Span[]
}

/** A rank that only accounts for costs. Its arrays have their real lengths, but their memory is never touched. */
export class SimulatedRank implements Machine, TimedRank {
  readonly clock: StepClock
  readonly rank: number
  readonly rows: number
  /** The rows of the last rank, which has the fewest if the batch does not divide evenly. */
  readonly leastRows: number
  /** The job, with the layout of this rank. */
  readonly job: TrainJob
  readonly exchanges: Exchanges
  readonly sharesNorm: boolean
  readonly wishes = new Int32Array(16)
  readonly sums = new Float64Array(1)
  step = 0
  skipped = 0
  readonly stopping = false
  readonly interrupted = false
  readonly #world: SimulatedWorld
  readonly traffic: TrafficCounter
  readonly #values: ReadonlyMap<string, readonly [DType, number]>

  constructor(world: SimulatedWorld, rank: number, comm: Communicator, traffic: TrafficCounter) {
    const { job, worldSize, group } = world
    this.#world = world
    this.traffic = traffic
    this.rank = rank
    this.rows = frameRows(job, worldSize, rank)
    this.leastRows = frameRows(job, worldSize, worldSize - 1)
    this.#values = valueSizes(job.program, rank, this.rows)
    const { layout, isWhole } = new ParameterShard(job.program, job.layout, rank, worldSize)
    this.job = { ...job, layout }
    this.sharesNorm = !isWhole && job.gradClipNorm !== undefined
    this.clock = new StepClock(() => group.world.now, rank, job.steps)
    this.exchanges = new Exchanges(job.program, { rank, comm })
    // No data is transferred, so the received flag is preset to "changed".
    this.exchanges.word[0] = 1
  }

  get clocks(): StoreClocks {
    return this.#world.clocks
  }

  perform(instruction: BasicInstruction): Work {
    const rule = ruleOf(instruction)
    const { group, spans } = this.#world
    const from = group.world.now
    const seconds = secondsFor(rule.charge?.(instruction, this), this.job.costs)
    group.world.advance(seconds)
    if (seconds > 0) spans.push([from, from + seconds])
    return rule.simulated?.(instruction, this)
  }

  array(name: string, { bucket }: { readonly bucket?: number | undefined } = {}): NumericArray {
    const { start, end } = exchangedRange(this.job.layout, bucket)
    const length = this.#values.get(name)?.[1] ?? end - start
    return new Float32Array(this.#world.memory(4 * length), 0, length)
  }

  flat(): F32 {
    const { wholeLength } = this.job.layout
    return new Float32Array(this.#world.memory(4 * wholeLength), 0, wholeLength)
  }

  #formOf: ReturnType<typeof keptForms> | undefined;

  *#carryCodes(comm: Group, spec: CodecSpec, algorithm: AllReduceAlgorithm): RankTask {
    this.#formOf ??= keptForms(this.job.layout)
    const form = this.#formOf(spec, comm.size)
    const bytes = form.roomBytes
    const room = new Uint8Array(this.#world.memory(bytes), 0, bytes)
    for (const operation of form.exchanges(room, comm.rank, algorithm))
      yield comm.start(operation, { waitsAtOnce: true, phase: 'gradients' })
  }

  /** Compressed messages have their real lengths, too. */
  readonly coded: CodedSums = { sum: (comm, spec, _, algorithm) => this.#carryCodes(comm, spec, algorithm) }

  get gradientSum(): TimedRank['gradientSum'] {
    const { sumPlan } = this.job
    return sumPlan?.tables.length ? { run: () => this.#carryRows(sumPlan) } : undefined
  }

  /** The exchanges of `GradientSum`. */
  *#carryRows(plan: SumPlan): RankTask {
    const { comm } = this.exchanges
    const length = messageLength(plan)
    const into = new Int32Array(this.#world.memory(4 * comm.size * length), 0, comm.size * length)
    const options = { waitsAtOnce: true, phase: 'gradients' }
    yield comm.start({ kind: 'allGather', data: into.subarray(comm.rank * length, (comm.rank + 1) * length), into }, options)
    yield comm.start(
      { kind: 'allReduce', data: this.array('gradients').subarray(denseStart(plan)), op: 'sum', algorithm: 'native' },
      options,
    )
  }

  beforeSum(): void {}

  /** All simulated ranks are equally fast, so they take turns. */
  takes(portion: number): boolean {
    return portion % this.#world.worldSize === this.rank
  }

  isNews(): boolean {
    return true
  }

  report(): void {
    this.step++
    this.clock.endStep(this.step)
  }

  readonly until = (label: string, test: () => boolean): Request => this.#world.group.world.until(label, test)

  carry(phase: 'push' | 'pull'): Request {
    const { job, worldSize, group } = this.#world
    const shards = messageBytes(this.job.layout.length, ownerCount(job.program.store?.shards ?? 1, worldSize))
    const between = (worker: number, owner: number, bytes: number): Transfer =>
      phase === 'push' ? { from: worker, to: owner, bytes } : { from: owner, to: worker, bytes }
    const bytes = shards.reduce((sum, size) => sum + size, 0)
    this.traffic.link(this.rank, 0, phase).bytes += bytes
    const absent = worldSize / group.worldRanks.length - 1
    if (absent === 0)
      return group.carry(
        shards.map((size, owner) => between(this.rank, owner, size)),
        phase,
      )
    // A machine replies to some workers while it receives from others, so only pushes queue, and each reply has its own sender.
    if (phase === 'pull' && group.costs.isNetwork) return group.carry([between(this.rank, -2 - this.rank, bytes)], phase)
    // Rank −1 stands for the ranks that are not simulated. Their messages queue at each shard, and the first shard is the largest.
    return group.carry([between(-1, 0, absent * (shards[0] as number))], phase)
  }
}
