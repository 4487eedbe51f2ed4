/** Calls the programs of Slurm. */
import { execFile } from 'node:child_process'
import { ConfigError } from '../../base/errors.ts'
import type { SlurmJob } from '../../engine/records/driver-folder.ts'

/** @returns the standard output @throws {ConfigError} with the words of the program */
export function callSlurm(program: string, args: readonly string[], env = process.env): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = execFile(program, args, { env, timeout: 120_000 }, (error, stdout, stderr) => {
      if (!error) return resolve(stdout.trim())
      const isMissing = error.code === 'ENOENT'
      const reason = stderr.replaceAll(new RegExp(`^${program}: (error: )?`, 'gm'), '').trim() || 'it has failed without a message'
      const text = isMissing ? 'the program is missing (run this command on a login node of the Slurm cluster)' : reason
      reject(new ConfigError(`${program}: ${text}`, { isMissing }))
    })
    child.stdin?.end()
  })
}

export interface QueueEntry {
  /** Such as `PENDING` or `FAILED`. It is empty if Slurm has forgotten the job. */
  readonly state: string
  readonly hasEnded: boolean
  readonly reason: string
  /** Infinity if there is no limit. */
  readonly secondsLeft: number
  readonly numNodes: number
}

const endStates = /^(|BOOT_FAIL|CANCELLED|COMPLETED|DEADLINE|FAILED|NODE_FAIL|OUT_OF_MEMORY|PREEMPTED|TIMEOUT)$/

const clusterFlag = ({ cluster }: SlurmJob): string[] => (cluster ? [`--clusters=${cluster}`] : [])

/** Undefined if Slurm does not answer. @throws {ConfigError} if this host has no Slurm */
export async function queueEntry(job: SlurmJob): Promise<QueueEntry | undefined> {
  const args = [...clusterFlag(job), '--noheader', '--states=all', `--jobs=${job.id}`, '--format=%T|%L|%D|%r']
  // The user's default filters could hide the job.
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('SQUEUE_')))
  const text = await callSlurm('squeue', args, env).catch((error: ConfigError) => {
    if (error.details['isMissing']) throw error
    return error.message.includes('Invalid job id') ? '' : undefined
  })
  if (text === undefined) return undefined
  const [state = '', left = '', nodes, reason = ''] = /^\w+\|.*/m.exec(text)?.[0].split('|') ?? []
  return { state, hasEnded: endStates.test(state), reason, secondsLeft: secondsIn(left), numNodes: Number(nodes) }
}

/** Reads `[[days-]hours:]minutes:seconds`. */
function secondsIn(text: string): number {
  const [seconds = 0, minutes = 0, hours = 0, days = 0] = text.split(/[-:]/).map(Number).reverse()
  return text.includes(':') ? seconds + 60 * (minutes + 60 * (hours + 24 * days)) : Number.POSITIVE_INFINITY
}

export async function cancelJob(job: SlurmJob): Promise<void> {
  await callSlurm('scancel', [...clusterFlag(job), '--quiet', '--', job.id])
}
