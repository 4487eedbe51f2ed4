/** A policy server whose actors count their steps, so that it can tell whether an unroll and its memory belong together. */
import { type EnvironmentSpec, nn } from '../../../dist/index.js'
import { stateOf } from '../../engine/message-systems.ts'
import { defineRoleSystem, layOutNetwork, Network } from 'tutti/systems'
import { EpsilonGreedy } from '../../../dist/systems/reinforcement/parts/acting/epsilon-greedy.js'
import { PolicyServer } from '../../../dist/systems/reinforcement/parts/acting/policy-server.js'
import { ServedActor } from '../../../dist/systems/reinforcement/parts/acting/served-actor.js'

/** The observation is 1000 · rank + the number of steps so far. */
function counterOf(rank: number): EnvironmentSpec {
  const reset = (into: Float32Array): void => void into.fill(1000 * rank)
  const step = (_: number, into: Float32Array): number => into[0]!++
  return { id: 'counter', observation: [1], actions: 2, make: () => ({ terminated: false, truncated: false, reset, step }) }
}

/** The memory is the sum of the observations so far. */
const summing = nn.model('summing', { state: [1], memory: [1] }, ({ state, memory }) =>
  nn.concat([nn.dense(state, 2), nn.add(memory, state)], 1),
)

/** The observations of an unroll, and the memory before them. */
export type Seen = { readonly states: number[]; readonly memory: number }[]

export const counting = defineRoleSystem({
  id: 'counting',
  module: import.meta.url,
  rows: 'none',
  metric: { name: 'done', better: 'higher' },
  layOut: (_, allocate) => layOutNetwork(summing, undefined, allocate),
  roleOf: (rank) => (rank === 0 ? 'learner' : 'actor'),
  replaces: ['actor'],
  roles: {
    *learner(site) {
      const network = new Network(summing, site.memory, site.kernels, 1)
      const behaviourOf = () => new EpsilonGreedy(2, [0], site.rng(1))
      const noExam = { noteLag: () => {}, noteEpisodes: () => {} }
      const server = new PolicyServer(site, counterOf(0), network, noExam, { environments: 1, unroll: 3, overlap: 1, behaviourOf })
      const seen: Seen = []
      while (seen.length < site.maxSteps) {
        const { unroll, memory } = yield* server.unroll()
        seen.push({ states: [...unroll.state], memory: memory[0]! })
      }
      yield* server.dismiss()
      return stateOf(seen)
    },

    /** Rank 1 never asks for an action. The first actor with rank 2 fails in its second unroll. */
    *actor(site) {
      if (site.rank === 1) return
      const actor = yield* ServedActor.open(site, counterOf(site.rank), { environments: 1, stepMs: 100 }, site.rng(1))
      for (let steps = 1; (yield* actor.step()) !== undefined; steps++)
        if (site.rank === 2 && site.life === 0 && steps === 6) throw new Error('the simulator broke')
    },
  },
})
