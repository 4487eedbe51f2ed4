/** A system whose actors send numbered unrolls, so that the learner can tell which ones were lost or damaged. */
import { threadId } from 'node:worker_threads'
import { stateOf } from '../../engine/message-systems.ts'
import { defineRoleSystem, option, rl, type Site } from 'tutti/systems'

/** Unrolls and parameters are larger than the outbox, so each message has many pieces. */
const [outboxBytes, length] = [2048, 1500]
const mostLives = 4

/** The unrolls that the learner has received from one life of the last rank. */
export interface Received {
  readonly numbers: number[]
  readonly firsts: number
  /** The first random number of the actor, and the version of the parameters in its first unroll. */
  readonly draw: number
  readonly version: number
  /** The number of unrolls that the actor has begun. It is known only if the actor shares the learner's memory. */
  readonly begun: number
}

export interface Counted {
  readonly lives: Received[]
  readonly damaged: number
}

const networkOf = () => ({ memory: { parameters: new Float32Array(length) }, updates: 0 })

function fail(site: Site, way: string, line: rl.LearnerLine, unroll: Float32Array): void {
  // The test terminates the thread with this number whenever the report reaches it.
  if (way === 'terminated') return site.report(0, threadId, 'later')
  if (way.startsWith('half')) {
    // This starts to send the unroll, but does not wait for room in the outbox. On `virtual`, a send first yields for its turn.
    const sending = line.send(new Uint8Array(unroll.buffer))
    while (!(sending.next().value as { label: string }).label.startsWith('room'));
  }
  if (way.endsWith('exit')) process.exit(0)
  throw new Error('the simulator broke')
}

export const numbered = defineRoleSystem({
  id: 'numbered',
  module: import.meta.url,
  rows: 'none',
  metric: { name: 'done', better: 'higher' },
  options: {
    lives: option.integer({ default: 2, doc: 'lives of the last rank; the run ends after five unrolls of the last' }),
    way: option.choice(['none', 'throw', 'exit', 'half-throw', 'half-exit', 'terminated'], { default: 'none', doc: 'of failing' }),
    failAt: option.integer({ default: 3, min: 0, doc: 'the unroll in which all lives but the last fail' }),
    ahead: option.integer({ default: 1, doc: 'unanswered unrolls' }),
  },
  outboxBytes,
  layOutShared: (_, allocate) => allocate('int32', mostLives, 'begun'),
  roleOf: (rank) => (rank === 0 ? 'learner' : 'actor'),
  replaces: ['actor'],
  roles: {
    *learner(site) {
      const network = networkOf()
      const actors = new rl.ActorLines(site, network)
      const lives: { numbers: number[]; firsts: number; draw: number; version: number }[] = []
      let damaged = 0
      while ((lives[site.options.lives - 1]?.numbers.length ?? 0) < 5) {
        const experience = yield* actors.receive()
        const { from, life, version, isFirst } = experience
        const [number = 0, draw = 0, ...rest] = new Float32Array(experience.bytes.slice().buffer)
        if (rest.length !== length - 2 || rest.some((value) => value !== version)) damaged++
        if (from === site.worldSize - 1) {
          lives[life] ??= { numbers: [], firsts: 0, draw, version }
          lives[life].numbers.push(number)
          lives[life].firsts += Number(isFirst)
        }
        network.memory.parameters.fill(++network.updates)
        yield* actors.answer(experience)
      }
      yield* actors.dismiss()
      const begun = site.shared.memory as Int32Array
      return stateOf({ lives: lives.map((each, life) => ({ ...each, begun: begun[life] })), damaged })
    },

    *actor(site) {
      const { lives, way, failAt, ahead } = site.options
      const isLast = site.rank === site.worldSize - 1
      const network = networkOf()
      const line = yield* rl.LearnerLine.open(site, network, { ahead })
      const draw = site.rng(1).uniform()
      const unroll = new Float32Array(length)
      for (let number = 0; ; number++) {
        if (isLast) (site.shared.memory as Int32Array)[site.life] = number + 1
        unroll.set(network.memory.parameters)
        unroll.set([number, draw])
        if (isLast && way !== 'none' && site.life < lives - 1 && number === failAt) fail(site, way, line, unroll)
        if (!(yield* line.tell(new Uint8Array(unroll.buffer)))) return
      }
    },
  },
})
