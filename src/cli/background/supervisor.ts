/**
 * The parent process of a detached or submitted command: `supervisor.js detached|slurm DIR ARGS…`. It computes nothing, so it can stop a
 * busy driver, and record the end of a killed one.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { DriverFolder } from '../../engine/records/driver-folder.ts'
import { exitCodeOf, failureLine } from '../terminal/failure.ts'
import { superviseJob } from './supervise-job.ts'
import { log, SupervisedDriver } from './supervised-driver.ts'

const [kind, dir = '', ...args] = process.argv.slice(2)
const folder = new DriverFolder(dir)

function report(error: unknown): { exitCode: number } {
  log(folder, `tutti: ${failureLine(error)}`)
  return { exitCode: exitCodeOf(error) }
}

async function supervise(): Promise<{ exitCode: number }> {
  // A requeued job may start before the lock of its lost node has expired.
  while (kind === 'slurm' && folder.read('job')?.id === process.env['SLURM_JOB_ID'] && folder.holder?.isHeld) await sleep(1000)
  using lock = folder.lock()
  const ended = kind === 'slurm' ? superviseJob(folder, args) : new SupervisedDriver(folder, args).ended.then((exitCode) => ({ exitCode }))
  const outcome = await ended.catch(report)
  if (!lock.lost.aborted) folder.write('outcome', outcome)
  return outcome
}

process.exitCode = (await supervise().catch(report)).exitCode
