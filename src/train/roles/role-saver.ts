/**
 * Checkpoints of roles, in the form of all others: tensors of each rank, or of one for all, and `latest.json`. Beside them lie the notes that rank 0 has
 * made since: a checkpoint and its notes are one state.
 * @packageDocumentation
 */
import { createHash } from 'node:crypto'
import { CheckpointError } from '../../errors.ts'
import type { RankEnvironment } from '../../fabric/launch.ts'
import {
  type CheckpointManifest,
  publishCheckpoint,
  readManifest,
  readTensors,
  refusalOf,
  removeOthers,
  writeTensors,
} from '../checkpoint/checkpoint.ts'
import { CheckpointClock } from '../checkpoint/checkpoint-clock.ts'
import { CheckpointWrites } from '../checkpoint/checkpoint-writes.ts'
import type { RoleJob } from '../job/job.ts'
import { NoteFile } from './note-file.ts'
import type { RoleClock } from './role-clock.ts'
import type { Journal, State, Task } from './role.ts'
import type { RowPlan } from '../rows/row-plan.ts'

/** Notes that take more than this are worth a checkpoint, which makes them superfluous. */
const mostNoteBytes = 2 ** 26

/**
 * Fingerprint of what a system of roles learns: a run goes on with the system, the options and the kind of rows that began it. When it ends, and how often it
 * is scored, may change.
 */
export function rolesHash(
  id: string,
  { evaluateEvery: _, ...learned }: Readonly<Record<string, unknown>>,
  { width, classes }: Pick<RowPlan, 'width' | 'classes'>,
): string {
  return createHash('sha256')
    .update(JSON.stringify([id, learned, width, classes?.length]))
    .digest('hex')
}

/** What a checkpoint says of its run beside the step. */
export interface Standing {
  /** The last score on rows that are not learned from. */
  readonly metric?: number
  /** The roles had ended by themselves: more steps are none to them. */
  readonly ended?: boolean
  /** Steps that its notes lead to. */
  readonly steps?: number
}

/** Saves and gives back what the roles of one rank need to go on. */
export class RoleSaver {
  readonly #job: RoleJob
  readonly #rank: RankEnvironment
  readonly #clock: RoleClock
  readonly #notes: NoteFile | undefined
  readonly #writes: CheckpointWrites
  readonly #checkpoints: CheckpointClock
  /** When the last checkpoint was made, on the train clock; undefined before the first. */
  #base: { readonly seconds: number } | undefined
  /** Step of the last checkpoint that this run has made. */
  #savedStep: number | undefined
  readonly resumed: State | undefined
  readonly firstStep: number = 0
  /** How the run stood that is gone on with. */
  readonly before: Standing = {}

  constructor(job: RoleJob, rank: RankEnvironment, clock: RoleClock) {
    this.#job = job
    this.#rank = rank
    this.#clock = clock
    this.#checkpoints = new CheckpointClock(job.checkpoint?.everySeconds ?? 0, rank.now())
    this.#writes = new CheckpointWrites((event) => rank.emit(event))
    const { checkpoint } = job
    if (checkpoint === undefined) return
    const { dir, resume } = checkpoint
    const saved = resume === undefined ? undefined : readManifest(resume)
    if (resume !== undefined && saved !== undefined) {
      checkFits(saved, job, rank.worldSize, resume)
      const state = readTensors(resume, saved, rank.rank)
      if (Object.keys(state).length > 0) this.resumed = state
      this.firstStep = saved.step
      this.before = saved.state as Standing
    }
    if (rank.rank !== 0) return
    this.#notes = new NoteFile(dir, resume, this.firstStep)
    if (resume === undefined || saved === undefined) return
    this.#base = { seconds: 0 }
    if (resume === dir) return
    for (const each of saved.files.keys()) writeTensors(dir, saved.step, saved.perRank ? each : undefined, readTensors(resume, saved, each))
    publishCheckpoint(dir, saved)
    rank.emit({ type: 'checkpoint', step: saved.step, dir })
  }

  /** Rank 0's clock decides for all. What has been noted and not been read again yet is worth more than a new checkpoint. */
  get isDue(): boolean {
    const { checkpoint } = this.#job
    if (checkpoint === undefined || this.#notes === undefined || this.#notes.hasUnread) return false
    return this.#checkpoints.isDue(this.#rank.now()) || this.#notes.bytes > mostNoteBytes
  }

  /** Of the notes since the last checkpoint. */
  get noteBytes(): number {
    return this.#notes?.bytes ?? 0
  }

  /** All ranks save, at the same step. */
  *saveTogether(step: number, state: State, replicated: boolean, standing: Standing): Task {
    const { checkpoint } = this.#job
    if (checkpoint === undefined) return
    const { rank, comm } = this.#rank
    if (replicated) {
      if (rank === 0) this.#publish(step, standing, state)
      return
    }
    this.#writes.attempt(step, () => writeTensors(checkpoint.dir, step, rank, state))
    yield* this.#clock.pause(() => comm.start({ kind: 'barrier' }, { phase: 'checkpoint' }))
    if (rank === 0) this.#publish(step, standing)
  }

  /** Rank 0 saves for all. */
  saveAlone(step: number, state: State, standing: Standing): void {
    if (this.#job.checkpoint !== undefined && this.#notes?.hasUnread === false) this.#publish(step, standing, state)
  }

  /** The run has ended after so many steps. Where it has no checkpoint of them, the one that there is leads to them by its notes, and says so. */
  end(steps: number): void {
    const { checkpoint } = this.#job
    if (checkpoint === undefined || this.#base === undefined || this.#savedStep === steps || this.#notes?.hasGap === true) return
    const { dir } = checkpoint
    const saved = readManifest(dir)
    this.#writes.attempt(steps, () => publishCheckpoint(dir, { ...saved, state: { ...saved.state, steps } }))
    this.#rank.emit({ type: 'checkpoint', step: saved.step, dir })
  }

  /** What rank 0 notes between two checkpoints. */
  readonly journal: Journal = {
    next: () => {
      const note = this.#notes?.next()
      if (note === undefined) return undefined
      this.#clock.putForward(note.seconds)
      return note.bytes
    },
    append: (bytes) => {
      // Notes belong to a checkpoint, be it an empty one.
      if (this.#base === undefined) this.#publish(0, {}, {})
      const { seconds } = this.#base ?? {}
      if (seconds !== undefined)
        this.#writes.attempt(this.#savedStep ?? this.firstStep, () =>
          this.#notes?.append({ bytes, seconds: this.#clock.trainSeconds - seconds }),
        )
    },
  }

  /** @param state - of one rank for all; undefined when every rank has written its own */
  #publish(step: number, standing: Standing, state?: State): void {
    const { checkpoint, seed } = this.#job
    const programHash = this.#job.learns ?? this.#job.programHash
    if (checkpoint === undefined) return
    const { dir } = checkpoint
    const { worldSize } = this.#rank
    this.#checkpoints.saved(this.#rank.now())
    let isPublished = false
    this.#writes.attempt(step, () => {
      if (state !== undefined) writeTensors(dir, step, undefined, state)
      // Before the checkpoint is published: notes never follow a checkpoint that is not theirs.
      this.#notes?.begin(step)
      isPublished = publishCheckpoint(dir, { step, worldSize, programHash, perRank: state === undefined, state: { seed, ...standing } })
    })
    if (!isPublished) {
      removeOthers(dir)
      return
    }
    this.#savedStep = step
    this.#base = { seconds: step === 0 ? 0 : this.#clock.trainSeconds }
    this.#rank.emit({ type: 'checkpoint', step, dir })
  }
}

function checkFits(saved: CheckpointManifest, job: RoleJob, worldSize: number, dir: string): void {
  const refuse = refusalOf(dir)
  const hash = job.learns ?? job.programHash
  if (saved.programHash !== hash)
    throw new CheckpointError(
      `resume: ${dir} was written by another system, or with other options or columns — expected ${saved.programHash.slice(0, 12)}…, got ${hash.slice(0, 12)}… (use those that wrote it)`,
      { expected: saved.programHash, got: hash },
    )
  if (saved.state.seed !== job.seed) throw refuse('seed', saved.state.seed, job.seed, 'use the same, so that draws go on')
  if (saved.perRank && saved.worldSize !== worldSize)
    throw refuse('workers', saved.worldSize, worldSize, `every rank saved its own state: use --workers ${saved.worldSize}`)
}
