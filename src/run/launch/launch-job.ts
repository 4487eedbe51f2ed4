import { randomBytes } from 'node:crypto'
import { writeFailure } from '../../base/files/replace-file.ts'
import { type FileRequest, FileServer } from '../../engine/checkpoint/file-server.ts'
import { type Attempt, ownerOf, setOwner } from '../../engine/checkpoint/folder-files.ts'
import { endAttempt, removeRescues, rescuesIn } from '../../engine/checkpoint/rescue.ts'
import type { Job } from '../../engine/job/job.ts'
import type { RankResult } from '../../engine/job/rank-result.ts'
import { type LaunchOptions, type LaunchResult, usesMpi } from '../../fabric/launch.ts'
import { launch as launchAnew } from '../../fabric/launchers/index.ts'
import { offerEncoders, type SentEncoders } from '../../data/preprocessing/embedding/sent-encoders.ts'
import type { SentCode } from '../../engine/job/worker-file.ts'
import { launcherOnWorkers } from './start-workers.ts'
import { sentCodeOf } from '../user-code/sent-code.ts'

/** `code` and `encoders` are for other hosts. They are added after the plan, so that they change no fingerprint of a checkpoint. */
export type LaunchedJob = Job & { readonly attempt?: Attempt; readonly code?: SentCode; readonly encoders?: SentEncoders }

/** Launches one attempt of a job, and serves its checkpoint folder. Afterwards, the state of any survivors is the checkpoint. */
export async function launchJob(options: LaunchOptions<Job>, isLocal: boolean): Promise<LaunchResult<RankResult>> {
  const { fabric, onEvent } = options
  const job: LaunchedJob = isLocal ? options.job : { ...options.job, code: await sentCodeOf(options.job), encoders: offerEncoders() }
  const launch = launcherOnWorkers(options) ?? launchAnew
  if (job.checkpoint === undefined) return launch({ ...options, job })
  const { dir, isTemporary } = job.checkpoint
  const id = randomBytes(8).toString('hex')
  const isRemote = usesMpi(fabric)
  // No other run knows a temporary folder, and a short fit must not touch the disk.
  const ownsFolder = !isTemporary && writeFailure(() => setOwner(dir, id)) === undefined
  removeRescues(dir)
  const attempt = { ...job.checkpoint, id, ownsFolder, isRemote, isLocal }
  try {
    using server = new FileServer(attempt)
    const answer = (question: unknown) =>
      'file' in (question as object) ? server.answer(question as FileRequest) : options.answer?.(question)
    return await launch<LaunchedJob, RankResult>({ ...options, job: { ...job, attempt }, answer })
  } finally {
    const [rescue] = rescuesIn(dir, id)
    if (ownsFolder ? ownerOf(dir) === id : rescue) {
      const error = writeFailure(() => {
        if (!ownsFolder) setOwner(dir, id)
        const step = endAttempt(dir)
        if (step !== undefined) onEvent?.({ type: 'checkpoint', step, dir }, 0)
      })
      if (error && rescue) onEvent?.({ type: 'unsaved', what: 'checkpoint', step: rescue.step, error: error.toJSON() }, 0)
    }
  }
}
