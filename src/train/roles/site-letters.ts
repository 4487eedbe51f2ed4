import type { Letter, Post, Tags } from '../../fabric/communicator.ts'
import type { RankEnvironment } from '../../fabric/launch.ts'
import type { Letters, Task } from './role.ts'
import type { RoleClock } from './role-clock.ts'
import { letterSeconds } from '../job/virtual-costs.ts'

/** Tags of alarms lie below; those of letters are from 0 on. */
const firstAlarm = -1000

/** The letters of a site. */
export function siteLetters(rank: RankEnvironment, post: Post, clock: RoleClock): Letters {
  let alarms = 0

  /** On `virtual`, ranks with earlier clocks go first. */
  function* turn(): Task {
    if (rank.isVirtual) yield* clock.pause(() => rank.transfer([], 'turn'))
  }

  function take(tags?: Tags, from?: number): Letter | undefined {
    const letter = post.take(tags, from)
    if (letter) rank.advance(letterSeconds)
    return letter
  }

  return {
    lost: post.lost,
    *send(to, tag, bytes) {
      rank.advance(letterSeconds)
      yield* turn()
      yield* clock.pause(() => post.send(to, tag, bytes))
    },
    *receive(tags, from): Task<Letter> {
      yield* clock.exchange('receive', () => post.arrival(tags, from))
      return take(tags, from) as Letter
    },
    *poll(tags, from): Task<Letter | undefined> {
      yield* turn()
      return take(tags, from)
    },
    *receiveWithin(seconds, tags): Task<Letter | undefined> {
      const tooLate = firstAlarm - ++alarms
      const callOff = post.alarm(seconds, tooLate)
      yield* clock.exchange('receive', () => post.arrival([...tags, tooLate]))
      callOff()
      post.take(tooLate)
      return take(tags)
    },
  }
}
