/** Tells from the files of a run folder, and from Slurm, what its command is doing. */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { shellWord } from '../../base/text/shell-word.ts'
import { DriverFolder, type SlurmJob } from '../../engine/records/driver-folder.ts'
import { readLock } from '../../engine/records/folder-lock.ts'
import { isRunFolder, listRuns } from '../../engine/records/list-runs.ts'
import { RunFolder } from '../../engine/records/run-folder.ts'
import { exitCodes } from '../terminal/failure.ts'
import { queueEntry } from './slurm.ts'

export interface RunState {
  /** `ended` means that the folder does not tell how. */
  readonly status: 'queued' | 'running' | 'done' | 'interrupted' | 'failed' | 'killed' | 'ended'
  /** Present once the command has ended. */
  readonly exitCode?: number
  /** A line for the user. */
  readonly text: string
}

export const endings = {
  done: { status: 'done', exitCode: exitCodes.done, text: 'the run has finished' },
  interrupted: { status: 'interrupted', exitCode: exitCodes.interrupted, text: 'the run was stopped' },
  failed: { status: 'failed', exitCode: exitCodes.failed, text: 'the run has failed' },
  killed: { status: 'killed', exitCode: exitCodes.failed, text: 'the driver was killed, or its host is down (continue with --resume)' },
  ended: { status: 'ended', exitCode: exitCodes.done, text: 'the command has ended' },
} as const

const endingOf = (exitCode: number): RunState =>
  [endings.done, endings.interrupted].find((each) => each.exitCode === exitCode) ?? { ...endings.failed, exitCode }

const changedAt = (path: string): number => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0

export async function stateOf(folder: DriverFolder): Promise<RunState> {
  const { dir, holder } = folder
  const alive = holder?.isHeld ? holder : readLock(dir)
  if (alive?.isHeld) return { status: 'running', text: `running as process ${alive.pid ?? '?'} on ${alive.host ?? '?'}` }
  const [outcome, job] = [folder.read('outcome'), folder.read('job')]
  if (job && (!outcome || outcome.mayReturn)) return await stateOfJob(job, folder)
  // A script may have resumed the run since.
  if (outcome && changedAt(folder.pathOf('outcome')) >= changedAt(join(dir, 'config.json'))) return endingOf(outcome.exitCode)
  if (holder) return folder.isStopped && !alive ? endings.interrupted : endings.killed
  if (!isRunFolder(dir)) return endings.ended
  const { status } = listRuns([dir])[0]!
  return Object.values(endings).find((each) => each.status === status) ?? endings.failed
}

function reasonText(reason: string): string {
  if (reason === 'None') return ''
  const isHopeless = /^Partition(Config|NodeLimit|TimeLimit)$/.test(reason)
  return ` (${reason})${isHopeless ? ', but asks for more than its partition has or allows: stop it, and compare it with sinfo' : ''}`
}

async function stateOfJob(job: SlurmJob, folder: DriverFolder): Promise<RunState> {
  const entry = await queueEntry(job)
  if (!entry) return { status: 'queued', text: `Slurm does not answer about job ${job.id}` }
  if (!entry.hasEnded) {
    const doing = entry.state === 'PENDING' ? `waits in the queue${reasonText(entry.reason)}` : `has the state ${entry.state}`
    const silence = entry.state === 'RUNNING' && folder.holder?.isHeld === false ? ', but its driver does not respond' : ''
    return { status: 'queued', text: `job ${job.id} ${doing}${silence}` }
  }
  const outcome = folder.read('outcome')
  if (outcome) return endingOf(outcome.exitCode)
  if (entry.state === 'CANCELLED' || folder.isStopped) return endings.interrupted
  const ended = `job ${job.id} has ended${entry.state && ` as ${entry.state}`}`
  if (folder.read('starts')) return { ...endings.killed, text: `${ended}, and its driver was killed (submit the command with --resume)` }
  const hasLog = (statSync(folder.logOf('stderr'), { throwIfNoEntry: false })?.size ?? 0) > (folder.read('logs')?.stderr ?? 0)
  const advice = hasLog ? '' : ` (if its nodes cannot write to ${folder.dir}, choose a shared folder with --out)`
  return { ...endings.failed, text: `${ended} before tutti started${advice}` }
}

/** Creates the run folder for a command in the background. @throws {ConfigError} if another command runs or waits there */
export async function claimFolder(dir: string): Promise<DriverFolder> {
  const folder = new DriverFolder(new RunFolder(dir).dir)
  const { exitCode, text } = await stateOf(folder)
  if (exitCode === undefined)
    throw new ConfigError(
      `out: another run uses ${dir} — ${text} (choose another --out, or end it with tutti runs --stop ${shellWord(dir)})`,
    )
  folder.beginLogs()
  return folder
}

export const nextCommands = (dir: string): string =>
  `follow    tutti runs --follow ${shellWord(dir)}\nstop      tutti runs --stop ${shellWord(dir)}`
