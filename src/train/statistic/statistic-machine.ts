import { CheckpointError } from '../../errors.ts'
import type { RankEnvironment, RankTask } from '../../fabric/launch.ts'
import type { NumericArray, F64 } from '../../memory/dtype.ts'
import { publishCheckpoint, readManifest, readTensors, requireSameLearning, writeTensors } from '../checkpoint/checkpoint.ts'
import { CheckpointClock } from '../checkpoint/checkpoint-clock.ts'
import { CheckpointWrites } from '../checkpoint/checkpoint-writes.ts'
import { type Machine, wait } from '../program/executor.ts'
import { Exchanges } from '../exchange/exchanges.ts'
import type { Work, WorkingRank } from '../program/instructions/rule.ts'
import { type BasicInstruction, ruleOf } from '../program/instructions/table.ts'
import type { FitJob } from '../job/job.ts'
import { learningHash } from '../program/learning-hash.ts'
import type { Learner, Stage } from './statistic.ts'
import type { StepClock } from '../program/step-clock.ts'

/** The machine behind the instructions of a classical system: one rank's learner and its statistic, followed by the wishes to stop or save. */
export class StatisticMachine implements Machine, WorkingRank {
  readonly clock: StepClock
  readonly exchanges: Exchanges
  readonly #job: FitJob
  readonly #rank: RankEnvironment
  readonly #learner: Learner
  /** Statistic and two wishes behind it. */
  readonly #summed: F64
  readonly #rows: number
  #saveWanted = false
  readonly #checkpoints: CheckpointClock
  readonly #writes: CheckpointWrites
  step = 0
  readonly skipped = 0
  stopping = false
  interrupted = false

  constructor(job: FitJob, rank: RankEnvironment, learner: Learner, summed: F64, rows: number, clock: StepClock) {
    this.#job = job
    this.#rank = rank
    this.#learner = learner
    this.#summed = summed
    this.#rows = rows
    this.clock = clock
    this.#checkpoints = new CheckpointClock(job.checkpoint?.everySeconds ?? 0, rank.now())
    this.#writes = new CheckpointWrites((event) => rank.emit(event))
    this.exchanges = new Exchanges(job.program, rank)
    const resume = job.checkpoint?.resume
    if (resume !== undefined) this.#restore(resume)
  }

  perform(instruction: BasicInstruction): Work {
    return ruleOf(instruction).perform(instruction, this)
  }

  /** @throws {CheckpointError} when the checkpoint is of another learner, or of this one on other columns. */
  #restore(dir: string): void {
    const saved = readManifest(dir)
    const tensors = readTensors(dir, saved, 0)
    if (saved.state.seed !== this.#job.seed)
      throw new CheckpointError(`resume: ${dir} was written with seed ${saved.state.seed} — got ${this.#job.seed} (use the same)`)
    for (const [name, { shape }] of Object.entries(this.#learner.state)) {
      const got = tensors[name]?.shape.join('×') ?? 'nothing'
      if (got !== shape.join('×'))
        throw new CheckpointError(
          `resume: ${name} is ${got} in ${dir} — expected ${shape.join('×')} (the checkpoint is of another learner)`,
        )
    }
    requireSameLearning(saved, learningHash(this.#job.program), dir)
    this.#learner.restore(tensors)
    this.step = saved.step
  }

  call(method: 'localStat' | 'nextState', stage: Stage): void {
    const from = performance.now()
    if (method === 'localStat') this.#learner.localStat(stage)
    else if (this.#learner.nextState(stage) && stage === 'body') this.stopping = true
    // On `virtual`: the measured time changes no result, because ranks exchange nothing but all-reduces.
    this.#rank.advance((performance.now() - from) / 1000)
  }

  isNews(): boolean {
    return true
  }

  takes(): boolean {
    return false
  }

  array(): NumericArray {
    return this.#summed
  }

  beforeSum(): void {
    const at = this.#summed.length - 2
    const { checkpoint } = this.#job
    this.#summed[at] = this.#rank.stopRequested() ? 1 : 0
    this.#summed[at + 1] = checkpoint && this.#rank.rank === 0 && this.#checkpoints.isDue(this.#rank.now()) ? 1 : 0
  }

  *agree(): RankTask {
    const at = this.#summed.length - 2
    if ((this.#summed[at] as number) > 0) this.stopping = this.interrupted = true
    this.#saveWanted = (this.#summed[at + 1] as number) > 0
  }

  report(): void {
    this.step++
    this.clock.endStep(this.step)
    if (this.#rank.rank !== 0) return
    this.#rank.emit({ type: 'step', ...this.#moment, steps: this.#job.maxSteps, loss: this.#learner.score })
  }

  get #moment() {
    return { step: this.step, epoch: this.step, samples: this.step * this.#rows, time: this.clock.trainSeconds }
  }

  *checkpoint(always: boolean): RankTask {
    const { checkpoint, program, seed } = this.#job
    if (checkpoint === undefined || !(always || this.#saveWanted)) return
    this.#saveWanted = false
    this.#checkpoints.saved(this.#rank.now())
    yield* wait(this.#rank.comm.start({ kind: 'barrier' }, { waitsAtOnce: true, phase: 'checkpoint' }))
    if (this.#rank.rank !== 0) return
    const { worldSize } = this.#rank
    const isSaved = this.#writes.attempt(this.step, () => {
      writeTensors(checkpoint.dir, this.step, undefined, this.#learner.state)
      publishCheckpoint(checkpoint.dir, {
        step: this.step,
        worldSize,
        programHash: learningHash(program),
        perRank: program.replicasDiffer,
        state: { seed },
      })
    })
    if (isSaved) this.#rank.emit({ type: 'checkpoint', step: this.step, dir: checkpoint.dir })
  }

  *evaluate(): RankTask {
    if (this.#rank.rank === 0) this.#rank.emit({ type: 'evaluation', split: 'train', ...this.#moment, metric: this.#learner.score })
  }
}
