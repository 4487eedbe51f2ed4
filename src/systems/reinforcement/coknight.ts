import { DeviceLayers } from './parts/acting/device-layers.ts'
import { PartitionGame, type Player } from './parts/acting/partition-game.ts'
import { ServedActor } from './parts/acting/served-actor.ts'
import { type Device, SplitInference } from './parts/acting/split-inference.ts'
import { environmentOf, learnsByActing, modelOf, networkOf } from './parts/agent.ts'
import { policyAgent } from './parts/agent-form.ts'
import { widthOf } from './parts/environment.ts'
import { learned } from '../../engine/roles/learned.ts'
import { layOutNetwork, Network, type NetworkMemory } from '../../engine/roles/network.ts'
import type { Place } from '../../engine/roles/role.ts'
import { defineRoleSystem, option } from '../define.ts'
import { rmsprop } from './parts/actor-critic-agent.ts'
import { learnByVTrace, vTraceDefaults, vTraceOptions } from './seed.ts'

/**
 * Use this system if many devices of different speeds share one server, which cannot compute the whole network for all of them.
 * We had only the abstract of the paper, so the costs, the game and the messages are our reading of it.
 *
 *   device   layers.run          compute the layers before the device's cut, and now and then time the whole network
 *            actor.step          send the observations and these outputs, receive actions, and step E environments
 *            layers.load         take a new cut or new parameters
 *   server   learnByVTrace       serve and learn as rl-seed does, but compute only the layers after each cut
 *            game.equilibrium    if a device joins, is lost or changes its speed, let the devices choose their cuts in turn
 *
 * For one request, a device pays the seconds that its layers and their traffic take, plus κ·w·W. Here w is the share of the network that it
 * leaves to the server, W is the sum of all w, and κ is `price` times the server's time for the whole network.
 */
export const coknight = defineRoleSystem({
  ...learnsByActing,
  id: 'rl-coknight',
  title: 'Inference divided between devices and an edge server (Coknight)',
  module: import.meta.url,
  summary: 'Each device computes the first layers of the policy and a server the rest; a game between the devices decides where to cut.',
  reference: {
    authors: 'Dai, Wu, Wang, Xu',
    title: 'Towards scalable and efficient Deep-RL in edge computing: a game-based partition approach',
    venue: 'Journal of Parallel and Distributed Computing 168',
    year: 2022,
    place: 'abstract',
    url: 'https://doi.org/10.1016/j.jpdc.2022.06.006',
  },
  isFromAbstract: true,
  repeats: 'no, because requests arrive in any order, and measured times decide the cuts',
  maxStaleness: 'as in rl-seed for the layers of the server; those of a device are up to `refresh` of its steps older',
  evaluates: 'the network of the server, by the mean return of new episodes with greedy actions',
  bytesPerStep:
    'a device sends 4E(w+3+d) + 12 and receives 4E + 8 for every E environment steps, where a state has w numbers and its layers output d; it receives their parameters at most every `refresh` times',
  faultOutcome: 3,
  workloads: ['rl/cart-pole'],
  deviations: [
    'The algorithm is our reading of the abstract. The authors may use other costs and another game.',
    'The server plays the best responses for the devices, from the times that they report. The bandwidths are options, and are not measured.',
    'Devices always send their observations too, because the server trains all layers. The server draws all actions.',
    'The model cannot be recurrent.',
  ],
  tuning: 'Raise `price` to move more layers to the devices. Raise `refresh` if their parameters take too long to send.',
  options: {
    ...vTraceOptions,
    cut: option.choice(['game', 'server', 'device'], {
      default: 'game',
      doc: 'how the network is divided; server: all layers on the server, as in rl-seed; device: all on the devices',
    }),
    price: option.number({ default: 1, min: 0, doc: 'weight of the load on the server in the costs of a device' }),
    refresh: option.integer({ default: 32, min: 1, doc: 'steps of a device between two downloads of its parameters' }),
    linkMBps: option.number({ default: 100, min: 1e-3, doc: 'bandwidth of a device, in MB/s; virtual also simulates it' }),
    linkSpread: option.number({ default: 1, min: 1, doc: 'every second device has a bandwidth that is this many times lower' }),
    speedSpread: option.number({
      default: 1,
      min: 1,
      doc: 'on virtual: the last device is this many times slower than the first, and the others lie between them',
    }),
  },
  learns: 'policy',
  agent: { ...policyAgent, defaults: vTraceDefaults },
  layOut: ({ input }, allocate): NetworkMemory => layOutNetwork(modelOf(input), rmsprop, allocate),
  roleOf: (rank) => (rank === 0 ? 'learner' : 'actor'),
  replaces: ['actor'],
  roles: {
    *learner(site) {
      const { options, memory } = site
      const { environments: count, refresh, price } = options
      const network = networkOf(site, memory)
      const observations = new Float32Array(count * widthOf(yield* environmentOf(site.input)))
      const serverSeconds = yield* new DeviceLayers(site, network, { observations, count }).measure()
      const inference = new SplitInference(site, network, options, partition)
      const { splits } = inference

      function playerOf({ rank, seconds }: Device): Player {
        const link = bytesPerSecond(site, rank, options)
        return {
          own: splits.map(
            ({ share, sentWidth, parameterCount }) => share * seconds + (4 * (count * sentWidth + parameterCount / refresh)) / link,
          ),
          load: splits.map(({ share }) => 1 - share),
        }
      }

      function partition(devices: readonly Device[]): void {
        const game = new PartitionGame(devices.map(playerOf), price * serverSeconds)
        const cuts = devices.map(({ cut }) => (options.cut === 'device' ? splits.length - 1 : cut))
        for (const [i, cut] of (options.cut === 'game' ? game.equilibrium(cuts) : cuts).entries()) devices[i].cut = cut
      }

      yield* learnByVTrace(site, network, inference)
      const shares = Float32Array.from(inference.devices, ({ cut }) => splits[cut].share)
      return { state: { ...learned(network), 'shares:': { shape: [shares.length], values: shares } } }
    },

    *actor(site) {
      const { rank, options, memory, kernels, seed, rng, ranksOf, advance } = site
      const actor = yield* ServedActor.open(site, yield* environmentOf(site.input), options, rng(1, site.firstStep))
      const devices = ranksOf('actor')
      const slowdown = options.speedSpread ** (devices.indexOf(rank) / Math.max(1, devices.length - 1))
      const layers = new DeviceLayers(site, new Network(modelOf(site.input), memory, kernels, seed), actor.environments, slowdown)
      const secondsPerValue = 4 / bytesPerSecond(site, rank, options)
      for (;;) {
        const outputs = yield* layers.run()
        advance((actor.environments.observations.length + outputs.length) * secondsPerValue)
        const news = yield* actor.step(outputs)
        if (news === undefined) return
        advance(news.length * secondsPerValue)
        layers.load(news)
      }
    },
  },
})

/** The bandwidth of the device with this rank. */
function bytesPerSecond({ ranksOf }: Place, rank: number, { linkMBps, linkSpread }: { linkMBps: number; linkSpread: number }): number {
  return (1e6 * linkMBps) / (ranksOf('actor').indexOf(rank) % 2 === 0 ? 1 : linkSpread)
}
