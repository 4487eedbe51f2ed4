/** The GPUs of a Slurm job. */
import { spawnSync } from 'node:child_process'
import { ConfigError } from '../../base/errors.ts'
import { sumOf } from '../../base/sums.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { HostSlots } from './host-list.ts'
import { expandNodes, namedHosts } from './named-hosts.ts'

const known = new Map<string, readonly HostSlots[]>()

/** The nodes with GPUs in the output of `scontrol --details show job`, with the number of these. */
export function gpusInJob(details: string): HostSlots[] {
  return [...details.matchAll(/^\s+Nodes=(\S+) .*GRES=(\S*)/gm)].flatMap(([, nodes = '', resources = '']) => {
    const counts = resources.matchAll(/(?:^|,)gpu(?::[^:(,]+)??(?::(\d+)(?![^(,])|\(CNT:(\d+))/g)
    const slots = sumOf(Array.from(counts, ([, listed, counted]) => Number(listed ?? counted)))
    return slots > 0 ? expandNodes(nodes).map((name) => ({ name, slots })) : []
  })
}

/** Slurm's variables describe only the first node, and the others may have other numbers. */
function gpusOfJob(): readonly HostSlots[] {
  return known.getOrInsertComputed(process.env['SLURM_JOB_ID'] ?? '', (job) => {
    return gpusInJob(spawnSync('scontrol', ['--details', 'show', 'job', job], { encoding: 'utf8' }).stdout ?? '')
  })
}

/** Empty outside a job. @throws {ConfigError} if the job has no GPU */
export function allocatedGpus(): readonly HostSlots[] {
  const job = process.env['SLURM_JOB_ID']
  if (job === undefined) return []
  const nodes = gpusOfJob()
  if (nodes.length > 0) return nodes
  const fix = 'ask Slurm for them with --gres=gpu:4, or set --workers'
  throw new ConfigError(faultText(`workers: scontrol shows no GPU for the job ${job}`, 'one for each worker', 'none', fix))
}

/** srun takes these variables of a job as its own options. */
const requests = /^SLURM_(GPUS(_PER_\w+)?|\w+_PER_GPU|GRES|TRES_PER_TASK)$/

/** The environment for an srun that says itself which GPUs it needs. Otherwise a step on some nodes would ask for the GPUs of all. */
export function withoutGpuRequests(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !requests.test(name)))
}

/** The environment in which the daemons of mpirun get all GPUs of their nodes. @param hosts - As for mpirun (default: all nodes) */
export function withGpusOf(hosts: readonly string[] | undefined): NodeJS.ProcessEnv {
  const { SLURM_GPUS_ON_NODE: here, SLURM_GPUS: ofJob, SLURMD_NODENAME: own } = process.env
  if ((here ?? ofJob) === undefined) return process.env
  const used = namedHosts(hosts, [])
  const gpus = sumOf(gpusOfJob().flatMap(({ name, slots }) => (name !== own && used.includes(name) ? slots : [])))
  return gpus === 0 ? process.env : { ...withoutGpuRequests(), SLURM_GPUS: String(gpus) }
}
