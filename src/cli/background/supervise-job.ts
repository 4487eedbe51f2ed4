/**
 * Runs one start of a Slurm job. It keeps the time itself, because the signal of `sbatch --signal` may come a minute early, which leaves a
 * short job no time. So SIGTERM never means that the job should requeue itself.
 */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ConfigError, messageOf } from '../../base/errors.ts'
import type { DriverFolder, SlurmJob } from '../../engine/records/driver-folder.ts'
import { readMetrics } from '../../engine/records/run-folder.ts'
import { readFitState } from '../../workflows/fit/fit-state.ts'
import { exitCodes } from '../terminal/failure.ts'
import { guardNode } from './guard-node.ts'
import { callSlurm, queueEntry } from './slurm.ts'
import { log, SupervisedDriver } from './supervised-driver.ts'

/** The job ends after this many starts in a row that reached no new step. */
const mostFruitless = 2
/** The command gets this share of the job's time to save, but at most `mostSeconds`. */
const saving = { share: 0.25, mostSeconds: 300 }
/** An administrator may change the limit, so it is read again after this time. */
const askEverySeconds = 300

export async function superviseJob(folder: DriverFolder, args: readonly string[]): Promise<{ exitCode: number; mayReturn?: boolean }> {
  const { SLURM_JOB_ID: id, SLURM_JOB_NODELIST: nodes = '', SLURM_JOB_NUM_NODES: numNodes } = process.env
  if (id === undefined) throw new ConfigError('submit: this script runs outside a job (start it with sbatch)')
  const job = { id }
  // The user may have called sbatch.
  if (folder.read('job')?.id !== id) {
    folder.beginLogs()
    folder.write('job', job)
  }
  if (folder.isStopped) return { exitCode: exitCodes.interrupted }
  const earlier = folder.read('starts')?.numFruitless ?? 0
  folder.forget(['progress', 'outcome'])
  folder.write('starts', { nodes, numFruitless: earlier })
  log(folder, `job ${id} starts on ${nodes}`)

  using _ = guardNode(folder)
  const stepsBefore = stepsDone(folder.dir)
  const driver = new SupervisedDriver(folder, args)
  const { exitCode, isLate } = await endInTime(driver, job, folder)
  if (exitCode === exitCodes.done || folder.isStopped) return { exitCode }
  const hasLostNode = !isLate && exitCode === exitCodes.failed && Number((await queueEntry(job))?.numNodes) < Number(numNodes)
  // After a preemption, Slurm requeues the job itself. Its signal also reaches the workers, so the command may have failed.
  if (driver.wasSignalled) return { exitCode: exitCodes.interrupted, mayReturn: true }
  if (!isLate && !hasLostNode) return { exitCode, mayReturn: exitCode === exitCodes.interrupted }

  const numFruitless = stepsDone(folder.dir) > stepsBefore ? 0 : earlier + 1
  folder.write('starts', { nodes, numFruitless })
  if (numFruitless >= mostFruitless) {
    log(folder, `tutti: submit: job ${id} ends, because ${numFruitless} starts in a row reached no new step (raise --time-limit)`)
    return { exitCode: exitCodes.failed }
  }
  log(folder, `job ${id} returns to the queue, and will resume by itself`)
  await callSlurm('scontrol', ['requeue', id]).catch((error: unknown) => {
    // Slurm ends all processes of a requeued job, which may include scontrol.
    if (!driver.wasSignalled) log(folder, `tutti: ${messageOf(error)} (if the job has ended, submit the command with --resume)`)
  })
  return { exitCode: exitCodes.interrupted, mayReturn: true }
}

/** Waits for the command, and stops it before the time limit. */
async function endInTime(driver: SupervisedDriver, job: SlurmJob, folder: DriverFolder): Promise<{ exitCode: number; isLate: boolean }> {
  const endWithin = (seconds: number) => Promise.race([driver.ended, sleep(1000 * seconds, undefined, { ref: false })])
  const now = (): number => performance.now() / 1000
  let limit = Number.POSITIVE_INFINITY
  for (;;) {
    const entry = await queueEntry(job).catch((error: unknown) => log(folder, `warning: the time limit is unknown: ${messageOf(error)}`))
    if (entry) limit = now() + entry.secondsLeft
    const savingSeconds = Math.min(saving.share * limit, saving.mostSeconds)
    const workSeconds = limit - savingSeconds - now()
    if (workSeconds < 1) {
      log(folder, `job ${job.id} is near its time limit`)
      driver.stop()
      // A job that has reached its limit cannot requeue itself, so a slow command keeps only its last checkpoint.
      return { exitCode: (await endWithin(0.9 * savingSeconds)) ?? exitCodes.interrupted, isLate: true }
    }
    const exitCode = await endWithin(Math.min(workSeconds, entry ? askEverySeconds : 30))
    if (exitCode !== undefined) return { exitCode, isLate: false }
  }
}

/** A number that grows with the work of a run or a fit. Searches and forecasts save their steps without a new checkpoint. */
function stepsDone(dir: string): number {
  const stepsIn = (run: string): number => readMetrics(run).at(-1)?.step ?? 0
  return stepsIn(dir) + stepsIn(join(dir, 'refit-checkpoint')) + Number(readFitState(dir)?.fitted !== undefined)
}
