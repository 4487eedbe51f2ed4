/** Keeps the exchanges of one rank on its device, together with the arithmetic between them. */
import { upTo } from '../../base/up-to.ts'
import type { Communicator } from '../../fabric/communicator.ts'
import type { RankEnvironment } from '../../fabric/launch.ts'
import type { Mirror } from '../../nn/runtime/device/mirror.ts'
import type { Nccl } from '../../nn/runtime/device/nccl.ts'
import type { TrainJob } from '../job/job.ts'
import { instructionsOf, type Program } from '../program/program.ts'
import { DeviceAlgebra } from './device-algebra.ts'
import { DeviceGroup } from './device-group.ts'
import { openNccl } from './exchange-route.ts'
import type { WorkerDevice } from './worker-device.ts'

export class DeviceExchanges {
  readonly algebra: DeviceAlgebra
  /** The group of all ranks. */
  readonly world: DeviceGroup
  readonly #rank: RankEnvironment
  readonly #mirror: Mirror
  readonly #nccl: Nccl

  /** All ranks call it. @returns undefined if the run must exchange through the hosts */
  static open(rank: RankEnvironment, device: WorkerDevice, wishes: NonNullable<TrainJob['onDevices']>): DeviceExchanges | undefined {
    const nccl = openNccl(rank, device.mirror, wishes)
    return nccl && new DeviceExchanges(rank, device, nccl)
  }

  private constructor(rank: RankEnvironment, device: WorkerDevice, nccl: Nccl) {
    this.#rank = rank
    this.#mirror = device.mirror
    this.#nccl = nccl
    device.mirror.device.watch = nccl
    device.mirror.log.exchange = 'device'
    this.algebra = new DeviceAlgebra(device)
    this.world = this.groupOf(rank.comm, upTo(rank.worldSize))
  }

  /** @param members - The ranks of the group in the world */
  groupOf(comm: Communicator, members: readonly number[]): DeviceGroup {
    return new DeviceGroup(comm, members, this.#mirror, this.#nccl)
  }

  /** Connects this rank to those with which it exchanges messages. */
  connect(program: Program): void {
    const { rank, worldSize } = this.#rank
    for (const from of upTo(worldSize)) {
      const receivers = new Set(instructionsOf(program, from).flatMap((each) => (each.do === 'send' ? [each.to] : [])))
      for (const to of receivers) if (rank === from || rank === to) this.world.connect(from, to)
    }
  }

  /** A rank may close its links only when no other one needs them. */
  finish(): void {
    this.#nccl.finish()
    this.#rank.comm.run({ kind: 'barrier' }, { phase: 'start' })
  }
}
