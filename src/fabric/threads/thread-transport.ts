import type { Lane } from '../control/lane.ts'
import { GroupCommunicator } from '../core/group-communicator.ts'
import type { Channel } from '../core/channel.ts'
import type { LaneChannel } from '../core/lane-channel.ts'
import type { Life } from '../core/life.ts'
import type { BeginMessage } from '../launchers/messages.ts'
import type { TrafficCounter } from '../wrappers/counting.ts'
import { ShapedChannel } from '../wrappers/shaping.ts'
import { Mailbox } from './mailbox.ts'
import { ThreadChannel } from './thread-channel.ts'
import type { ThreadGroup } from './thread-group.ts'

/** The group of all rank threads of a process, or of all their service threads. */
export function threadGroup(begin: BeginMessage, service: boolean): ThreadGroup {
  const { ranks, hostOf } = begin.process
  const first = service ? ranks.length : 0
  return {
    index: service ? 1 : 0,
    generation: 0,
    members: ranks.map((_, index) => first + index),
    worldRanks: ranks,
    hostOf: ranks.map((rank) => hostOf[rank] as number),
  }
}

/** The communicator of one thread, if all ranks are in its process. */
export function threadCommunicator(begin: BeginMessage, lane: Lane, traffic: TrafficCounter): GroupCommunicator {
  const channel = new ThreadChannel(lane, new Mailbox(lane, begin.life !== undefined), threadGroup(begin, begin.role === 'service'))
  return new GroupCommunicator(shaped(channel, begin), traffic, begin.run.timeoutMs, lifeOn(lane, begin))
}

/** The life of a rank thread, if its run replaces lost workers. */
export function lifeOn({ control, index }: Lane, { run, role, life = 0 }: BeginMessage): Life | undefined {
  return run.replaces === undefined || role !== 'rank' ? undefined : control.lifeOf(index, life)
}

/** Wraps the channel in a simulated network if the run has a `shape`. */
export function shaped(channel: Channel & LaneChannel, begin: BeginMessage): Channel {
  return begin.run.shape === undefined ? channel : new ShapedChannel(channel, begin.run.shape, begin.process.ranks)
}
