/**
 * Checkpoints of roles. They have the usual format: `latest.json`, and the tensors of each rank or one file for all. Rank 0 also keeps a
 * journal of notes since the checkpoint. The checkpoint and its journal together are the saved state.
 */
import { CheckpointError } from '../../base/errors.ts'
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
import { type RoleJob, userFilesOf } from '../job/job.ts'
import { NoteFile } from './note-file.ts'
import type { RoleClock } from './role-clock.ts'
import type { Journal, RoleCode, State, Task } from './role.ts'

/** If the journal grows beyond this size, a new checkpoint replaces it. */
const mostNoteBytes = 2 ** 26

/** The status of a run in its checkpoint. */
export interface RunStatus {
  /** The last validation or test score. */
  readonly metric?: number
  /** The roles ended by themselves, so a resumed run gives them no more steps. */
  readonly ended?: boolean
  /** The number of steps after the journal has been replayed. */
  readonly steps?: number
}

/** Saves and restores the state of one rank. */
export class RoleSaver {
  readonly #job: RoleJob
  readonly #rank: RankEnvironment
  readonly #clock: RoleClock
  readonly #notes: NoteFile | undefined
  readonly #writes: CheckpointWrites
  readonly #checkpoints: CheckpointClock
  /** The training time of the last checkpoint; undefined before the first one. */
  #base: { readonly seconds: number } | undefined
  /** The step of the last checkpoint that this run has written. */
  #savedStep: number | undefined
  readonly resumed: State | undefined
  readonly firstStep: number = 0
  /** The status of the run that is resumed. */
  readonly before: RunStatus = {}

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
      // Rank 0 may be replacing the files while a replacement starts.
      const state = rank.life > 0 ? {} : readTensors(resume, saved, rank.rank)
      if (Object.keys(state).length > 0) this.resumed = state
      this.firstStep = saved.step
      this.before = saved.state as RunStatus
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

  /** Rank 0 decides for all ranks. No checkpoint is due while the journal is replayed, because its unread notes would be lost. */
  get isDue(): boolean {
    const { checkpoint } = this.#job
    if (checkpoint === undefined || this.#notes === undefined || this.#notes.hasUnread) return false
    return this.#checkpoints.isDue(this.#rank.now()) || this.#notes.bytes > mostNoteBytes
  }

  /** Makes a checkpoint due now. */
  request(): void {
    this.#checkpoints.request()
  }

  /** The size of the journal. */
  get noteBytes(): number {
    return this.#notes?.bytes ?? 0
  }

  /** All ranks save, at the same step. */
  *saveTogether(step: number, state: State, replicated: boolean, status: RunStatus): Task {
    const { checkpoint } = this.#job
    if (checkpoint === undefined) return
    const { rank, comm } = this.#rank
    if (replicated) {
      if (rank === 0) this.#publish(step, status, state)
      return
    }
    this.#writes.attempt(step, () => writeTensors(checkpoint.dir, step, rank, state))
    yield* this.#clock.pause(() => comm.start({ kind: 'barrier' }, { phase: 'checkpoint' }))
    if (rank === 0) this.#publish(step, status)
  }

  /** Rank 0 saves for all. */
  saveAlone(step: number, state: State, status: RunStatus): void {
    if (this.#job.checkpoint !== undefined && this.#notes?.hasUnread === false) this.#publish(step, status, state)
  }

  /** Ends a run after `steps` steps. If the last checkpoint is older, this records that its journal leads to this step. */
  end(steps: number): void {
    const { checkpoint } = this.#job
    if (checkpoint === undefined || this.#base === undefined || this.#savedStep === steps || this.#notes?.hasGap === true) return
    const { dir } = checkpoint
    const saved = readManifest(dir)
    this.#writes.attempt(steps, () => publishCheckpoint(dir, { ...saved, state: { ...saved.state, steps } }))
    this.#rank.emit({ type: 'checkpoint', step: saved.step, dir })
  }

  readonly journal: Journal = {
    next: () => {
      const note = this.#notes?.next()
      this.#clock.replay(note?.seconds)
      return note?.bytes
    },
    append: (bytes) => {
      // A journal needs a checkpoint, even an empty one.
      if (this.#base === undefined) this.#publish(0, {}, {})
      const { seconds } = this.#base ?? {}
      if (seconds !== undefined)
        this.#writes.attempt(this.#savedStep ?? this.firstStep, () =>
          this.#notes?.append({ bytes, seconds: this.#clock.trainSeconds - seconds }),
        )
    },
  }

  /** @param state - One state for all ranks; undefined if every rank has written its own */
  #publish(step: number, status: RunStatus, state?: State): void {
    const { checkpoint, seed, remembered } = this.#job
    const programHash = this.#job.learns ?? this.#job.programHash
    if (checkpoint === undefined) return
    const { dir } = checkpoint
    const { worldSize } = this.#rank
    this.#checkpoints.saved(this.#rank.now())
    const facts = { seed, ...status, ...remembered, userFiles: userFilesOf(this.#job) }
    let isPublished = false
    this.#writes.attempt(step, () => {
      if (state !== undefined) writeTensors(dir, step, undefined, state)
      // Start the journal before publishing, so that old notes are never replayed on the new checkpoint.
      this.#notes?.begin(step)
      isPublished = publishCheckpoint(dir, { step, worldSize, programHash, perRank: state === undefined, state: facts })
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

/** Whether this number of workers can resume from a checkpoint. */
export function fitsWorkers(saved: CheckpointManifest, { stateFrom }: RoleCode, worldSize: number): boolean {
  return !saved.perRank || saved.worldSize === worldSize || stateFrom !== undefined
}

function checkFits(saved: CheckpointManifest, job: RoleJob, worldSize: number, dir: string): void {
  const refuse = refusalOf(dir)
  const hash = job.learns ?? job.programHash
  if (saved.programHash !== hash && !job.formerHashes?.includes(saved.programHash))
    throw new CheckpointError(
      `resume: ${dir} was written by another system, or with other options or columns — expected ${saved.programHash.slice(0, 12)}…, got ${hash.slice(0, 12)}… (use those that wrote it)`,
      { expected: saved.programHash, got: hash },
    )
  if (saved.state.seed !== job.seed)
    throw refuse('seed', saved.state.seed, job.seed, 'use the same seed, so that the random numbers continue')
  if (saved.perRank && saved.worldSize !== worldSize)
    throw refuse('workers', saved.worldSize, worldSize, `every rank saved its own state: use --workers ${saved.worldSize}`)
}
