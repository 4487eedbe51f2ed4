/**
 * Checkpoints of roles. They have the usual format: `latest.json`, and the tensors of each rank or one file for all. Rank 0 also keeps a
 * journal of notes since the checkpoint. The checkpoint and its journal together are the saved state.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { StorageError } from '../../base/errors.ts'
import { upTo } from '../../base/up-to.ts'
import type { LostProcess, RankEnvironment } from '../../fabric/launch.ts'
import {
  type CheckpointManifest,
  type NewManifest,
  otherLearning,
  publishCheckpoint,
  publishOwn,
  readManifest,
  readTensors,
  refusalOf,
  removeOthers,
  writeTensors,
} from '../checkpoint/checkpoint.ts'
import { CheckpointClock } from '../checkpoint/checkpoint-clock.ts'
import { CheckpointWrites } from '../checkpoint/checkpoint-writes.ts'
import { writeRescue } from '../checkpoint/rescue.ts'
import { type CheckpointSpec, type RoleJob, userFilesOf } from '../job/job.ts'
import { type Note, NoteFile } from './note-file.ts'
import type { RoleClock } from './role-clock.ts'
import type { Journal, RoleCode, State, Task } from './role.ts'
import { type Kept, StateCopy, seizeCopy } from './state-copy.ts'
import type { MetricRow } from '../records/record.ts'
import { warn } from '../../base/warn.ts'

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
  /** The last score that rank 0 has reported. A driver that was killed may not have recorded it. */
  readonly evaluation?: Omit<Extract<MetricRow, { kind: 'evaluation' }>, 'kind' | 'time'>
}

/** Tells the driver that it must not restart the run. */
export interface Unrepeatable {
  readonly type: 'unrepeatable'
  readonly reason: string
}

/** Saves and restores the state of one rank. */
export class RoleSaver {
  readonly #job: RoleJob
  readonly #rank: RankEnvironment
  readonly #clock: RoleClock
  readonly #notes: NoteFile | undefined
  readonly #writes: CheckpointWrites
  readonly checkpoints: CheckpointClock
  /** Rank 0 writes one state for all ranks. */
  readonly savesOnce: boolean
  readonly #copy: StateCopy | undefined
  /** The notes that wait for the first checkpoint. */
  #held: Note[] = []
  #hasWarned = false
  /** The training time of the last checkpoint; undefined before the first one. */
  #base: { readonly seconds: number } | undefined
  /** The step of the last checkpoint that this run has written. */
  #savedStep: number | undefined
  readonly resumed: State | undefined
  readonly firstStep: number = 0
  /** The status of the run that is resumed. */
  readonly before: RunStatus = {}

  constructor(job: RoleJob, code: RoleCode, rank: RankEnvironment, clock: RoleClock) {
    this.#job = job
    this.#rank = rank
    this.#clock = clock
    this.#writes = new CheckpointWrites((event) => rank.emit(event))
    const { checkpoint } = job
    const isOnFirst = code.stateFrom === 'rank 0'
    this.savesOnce = code.replicated === true || isOnFirst
    const isCopied = checkpoint?.survives === true && code.replicated === true
    // One rank in each process keeps a copy. On `virtual` it is the last one, so that unequal replicas show as they would on a cluster.
    const isKeeper = isOnFirst ? rank.rank === 0 : rank.localRank === (rank.isVirtual ? rank.worldSize - 1 : 0)
    // The process of a learner outlives those of its actors.
    const isLearner = checkpoint !== undefined && job.replaces !== undefined && rank.rank === 0 && !isOneProcess(rank)
    if (isLearner || (isCopied && isKeeper)) this.#copy = new StateCopy((kept) => rank.keep(kept))
    const survivesLoss = isCopied && (isOneProcess(rank) || (!isOnFirst && rank.worldSize > 1))
    // A run folder still gets its early checkpoints, because all workers may be killed at once.
    const isUsual = survivesLoss && !checkpoint.isTemporary
    const timing = isUsual ? { everySeconds: checkpoint.everySeconds } : checkpoint
    this.checkpoints = new CheckpointClock(timing, rank.now(), survivesLoss && !isUsual)
    if (checkpoint === undefined) return
    const { dir, resume } = checkpoint
    const saved = resume === undefined ? undefined : readManifest(resume)
    if (resume !== undefined && saved !== undefined) {
      checkFits(saved, job, code, workersOf(job, rank.worldSize), resume)
      // Rank 0 may be replacing the files while a replacement starts.
      const state = rank.life > 0 ? {} : readTensors(resume, saved, isOnFirst ? 0 : rank.rank % saved.files.length)
      if (Object.keys(state).length > 0) this.resumed = state
      this.firstStep = saved.step
      this.before = saved.state as RunStatus
    }
    if (rank.rank !== 0) return
    this.#notes = new NoteFile(dir, resume, this.firstStep)
    if (resume === undefined || saved === undefined || checkpoint.isOwn) return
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
    return this.checkpoints.isDue(this.#rank.now()) || this.#notes.bytes > mostNoteBytes
  }

  /** A number that changes with every note. */
  get journalMark(): number {
    return (this.#notes?.bytes ?? 0) + this.#held.length
  }

  /** Keeps the state of a completed step in memory, for {@link rescueRoles}. */
  keep(step: number, state: () => State, hasEnded = false): void {
    if (this.#copy) this.#unasked(() => this.#copy?.take(step, state, hasEnded))
  }

  /** All ranks save, at the same step. */
  *saveTogether(step: number, state: () => State, status: RunStatus): Task {
    const { checkpoint } = this.#job
    if (checkpoint === undefined) return
    const { rank, comm, now } = this.#rank
    const from = now()
    if (checkpoint.isOwn) {
      this.checkpoints.saved(from)
      const manifest = manifestOf(this.#job, step, this.#rank.worldSize, status)
      if (this.#writes.attempt(step, () => publishOwn(checkpoint.dir, manifest, state())))
        this.#rank.emit({ type: 'checkpoint', step, dir: checkpoint.dir })
      return this.checkpoints.finished(now())
    }
    if (!this.savesOnce) {
      this.#write(step, () => writeTensors(checkpoint.dir, step, rank, state()))
      yield* this.#clock.pause(() => comm.start({ kind: 'barrier' }, { phase: 'checkpoint' }))
    }
    if (rank === 0) this.#publish(step, status, this.savesOnce ? state : undefined, from)
  }

  /** Rank 0 saves for all. */
  saveAlone(step: number, state: () => State, status: RunStatus, from?: number): void {
    if (this.#job.checkpoint !== undefined && this.#notes?.hasUnread === false) this.#publish(step, status, state, from)
  }

  /** Ends a run after `steps` steps. If the last checkpoint is older, this records that its journal leads to this step. */
  end(steps: number): void {
    this.#writes.attempt(steps, () => this.#notes?.flush())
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
    append: (bytes, waits = false) => {
      const { checkpoint } = this.#job
      if (checkpoint === undefined) return
      const note = { bytes, seconds: this.#clock.trainSeconds - (this.#base?.seconds ?? 0) }
      // Files would slow down a short run on threads.
      const isHeld = !waits && this.#base === undefined && checkpoint.isTemporary && isOneProcess(this.#rank) && !this.isDue
      if (isHeld) return void this.#held.push({ ...note, bytes: new Uint8Array(bytes) })
      const notes = [...this.#held, note]
      // A journal needs a checkpoint, even an empty one.
      if (this.#base === undefined) this.#publish(0, {}, () => ({}))
      if (this.#base !== undefined)
        this.#writes.attempt(this.#savedStep ?? this.firstStep, () => {
          for (const each of notes) this.#notes?.append(each)
          if (waits) this.#notes?.flush()
        })
      if (waits && checkpoint.survives && (this.#base === undefined || this.#notes?.hasGap)) this.#forbidRepeating(checkpoint)
    },
  }

  /** A supervisor may resume a run folder, so such a run ends before it uses the step. Any other run ends only after a loss. */
  #forbidRepeating({ dir, isTemporary }: CheckpointSpec): void {
    const reason = `a step that must not be repeated could not be saved in ${dir}`
    if (!isTemporary) throw new StorageError(`checkpoint: ${reason} (free some disk space, and resume)`)
    this.#rank.emit({ type: 'unrepeatable', reason } satisfies Unrepeatable)
  }

  /** Runs a save that the user has not asked for. An invalid state must not end such a run. */
  #unasked(save: () => void): void {
    try {
      save()
    } catch (error) {
      if (!this.#hasWarned && this.#rank.rank === 0) warn(`roles: the state cannot be saved for a restart — ${String(error)}`)
      this.#hasWarned = true
    }
  }

  #write(step: number, write: () => void): void {
    if (this.#job.checkpoint?.isTemporary) this.#unasked(() => this.#writes.attempt(step, write))
    else this.#writes.attempt(step, write)
  }

  /**
   * @param state - One state for all ranks; undefined if every rank has written its own
   * @param from - When the save began, in seconds
   */
  #publish(step: number, status: RunStatus, state?: () => State, from = this.#rank.now()): void {
    const { checkpoint } = this.#job
    if (checkpoint === undefined) return
    const { dir } = checkpoint
    this.checkpoints.saved(from)
    let isPublished = false
    this.#write(step, () => {
      if (state !== undefined) writeTensors(dir, step, undefined, state())
      // Start the journal before publishing, so that old notes are never replayed on the new checkpoint.
      this.#notes?.begin(step)
      isPublished = publishCheckpoint(dir, { ...manifestOf(this.#job, step, this.#rank.worldSize, status), perRank: state === undefined })
    })
    this.checkpoints.finished(this.#rank.now())
    if (!isPublished) {
      this.#notes?.abandon(step)
      removeOthers(dir)
      return
    }
    this.#savedStep = step
    this.#held = []
    this.#base = { seconds: step === 0 ? 0 : this.#clock.trainSeconds }
    this.#rank.emit({ type: 'checkpoint', step, dir })
  }
}

const isOneProcess = ({ mailbox }: RankEnvironment): boolean => mailbox === undefined

const workersOf = ({ hasCompanion }: RoleJob, ranks: number): number => ranks - (hasCompanion ? 1 : 0)

function manifestOf(job: RoleJob, step: number, worldSize: number, status: RunStatus): NewManifest {
  const savers = job.hasCompanion && { ranks: upTo(worldSize) }
  const state = { seed: job.seed, ...status, ...savers, ...job.remembered, userFiles: userFilesOf(job) }
  return { step, worldSize: workersOf(job, worldSize), programHash: job.learns, perRank: false, state }
}

/** Saves the copy of this process after a worker or the driver was lost. It runs on the control thread. */
export async function rescueRoles(job: RoleJob, process: LostProcess): Promise<void> {
  const [kept] = Object.values(process.kept) as Kept[]
  if (job.checkpoint === undefined || kept === undefined) return
  // A rank that has not seen the loss yet may be copying one more step.
  const copy = seizeCopy(kept) ?? (await sleep(100).then(() => seizeCopy(kept)))
  if (copy)
    await writeRescue(job.checkpoint.dir, undefined, manifestOf(job, copy.step, process.worldSize, { ended: copy.ended }), copy.state)
}

function checkFits(saved: CheckpointManifest, job: RoleJob, code: RoleCode, worldSize: number, dir: string): void {
  const refuse = refusalOf(dir)
  if (saved.programHash !== job.learns && saved.programHash !== job.resumedHash)
    throw otherLearning(saved, job.learns, dir, 'another system, or with other options or columns', 'use those that wrote it')
  if (saved.state.seed !== job.seed)
    throw refuse('seed', saved.state.seed, job.seed, 'use the same seed, so that the random numbers continue')
  if (saved.perRank && saved.worldSize !== worldSize && code.stateFrom === undefined)
    throw refuse('workers', saved.worldSize, worldSize, `every rank saved its own state: use --workers ${saved.worldSize}`)
}
