/** Decides whether the arrays of a run travel from GPU to GPU, or through the hosts. */
import { ConfigError, messageOf } from '../../base/errors.ts'
import { tellNativeCode } from '../../base/memory/native-environment.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { upTo } from '../../base/up-to.ts'
import type { RankEnvironment } from '../../fabric/launch.ts'
import type { Mirror } from '../../nn/runtime/device/mirror.ts'
import { Nccl } from '../../nn/runtime/device/nccl.ts'
import type { TrainJob } from '../job/job.ts'

/** Whether a worker has NCCL, and the four words that name its GPU. */
const factWords = 5

/**
 * All ranks call it, and get the same answer.
 * @returns undefined if the run exchanges through the hosts
 * @throws {ConfigError} if that is needed, although the user has chosen `device`
 */
export function openNccl(
  rank: RankEnvironment,
  mirror: Mirror,
  { isForced, trustsNetwork }: NonNullable<TrainJob['onDevices']>,
): Nccl | undefined {
  const { comm, worldSize } = rank
  const { device, log } = mirror
  const isOneHost = new Set(comm.hostOf).size === 1
  const own = load(rank, mirror)
  const facts = new Int32Array(factWords * worldSize)
  if (own instanceof Nccl) facts.set([1, ...own.uuid], factWords * rank.rank)
  comm.run({ kind: 'allReduce', data: facts, op: 'sum' }, { phase: 'start' })
  const gpus = upTo(worldSize).map((each) => facts.subarray(factWords * each, factWords * (each + 1)))
  const sharesGpus = new Set(gpus.map(String)).size < worldSize

  const obstacles: [applies: boolean, reason: string, fix: string][] = [
    [!device.plugin.hasStreams, 'this plugin of XLA has no streams', 'use a GPU'],
    [
      gpus.some(([hasNccl]) => hasNccl === 0),
      typeof own === 'string' ? `NCCL cannot be loaded: ${own}` : 'another host lacks NCCL',
      'run tutti install gpu on each host',
    ],
    [!isOneHost && !trustsNetwork, 'NCCL cannot encrypt', 'add --trusted-network if only you can read the network'],
    [sharesGpus && !isForced, 'some of them share a GPU', 'give each one its own'],
    [sharesGpus && comm.transport !== 'mpi', 'NCCL refuses threads that share a GPU', 'use --fabric mpi'],
  ]
  const [, reason, fix = ''] = obstacles.find(([applies]) => applies) ?? []
  if (reason !== undefined) {
    if (isForced)
      throw new ConfigError(
        faultText(`train: the workers cannot exchange on their GPUs, because ${reason}`, 'the exchange auto or host', 'device', fix),
      )
    log.tellOnce(`the workers exchange through the hosts, because ${reason} (${fix})`)
    return undefined
  }
  // Otherwise NCCL would accept connections from the network.
  if (isOneHost) tellNativeCode({ NCCL_SOCKET_IFNAME: 'lo' })
  // NCCL lets two processes share a GPU only if it takes them for two hosts.
  if (sharesGpus) tellNativeCode({ NCCL_HOSTID: `${rank.host} ${process.pid}` })
  return own as Nccl
}

/** @returns the cause if NCCL cannot be used */
function load(rank: RankEnvironment, { device }: Mirror): Nccl | string {
  try {
    return new Nccl(device, (isReady) => rank.until('the GPU', isReady, true).wait())
  } catch (error) {
    return messageOf(error)
  }
}
