import { add, concat, conv2d, dense, flatten, maxPool, relu } from '../../../nn/layers/index.ts'
import { model, type Model } from '../../../nn/model.ts'
import type { Tensor } from '../../../nn/trace.ts'
import { median } from '../../../base/quantile.ts'
import { PartitionGame, type Player } from '../parts/acting/partition-game.ts'
import { type Rng, rng } from '../../../base/rng.ts'
import { startSeconds } from '../../../engine/job/virtual-costs.ts'
import { bytesSent, type Claim, type ClaimBench, finalScore, type Trial, type Tried } from '../../claim.ts'
import { defineClaim } from '../../define-claim.ts'
import { agentClaim, lasting, solved, steadyRate, stepsPerSecond } from './agent-claim.ts'

/** The network of the Football experiments: four residual stages on 16 planes of 72 × 96. Only its operations count here. */
function footballNetwork(): Model {
  const convolved = (x: Tensor, filters: number): Tensor => conv2d(x, filters, 3, { padding: 1 })
  const residual = (x: Tensor, filters: number): Tensor => add(x, convolved(relu(convolved(relu(x), filters)), filters))
  const stage = (x: Tensor, filters: number): Tensor =>
    residual(residual(maxPool(convolved(x, filters), 3, { stride: 2, padding: 1 }), filters), filters)
  return model('football', { state: [16, 72, 96] }, ({ state }) =>
    dense(relu(dense(flatten([16, 32, 32, 32].reduce(stage, state)), 256)), 20),
  )
}

/**
 * The machines of the simulation. An accelerator sustains 30 % of its peak. The time of a step follows from the speed that the authors
 * of Google Research Football report: 25 million steps a day on six cores.
 */
const machines = {
  coreFlops: 20e9,
  p100Flops: 0.3 * 9.3e12,
  tpuCoreFlops: 0.3 * 61.5e12,
  callMs: 0.1,
  latencyMs: 0.25,
  stepMs: (6 * 86_400_000) / 25e6,
}

/** A simulated actor has this many environments, each on its own core. An unroll has as many steps. */
const perActor = 32

/** Simulated steps per second. MountainCar replaces Football, because only the stated costs count, and its episodes are long. */
async function footballRate(bench: ClaimBench, system: string, actors: number, batch: number, learnerFlops: number): Promise<number> {
  const servers = system === 'rl-seed' ? 1 : 0
  const msOn = (flops: number): number => (1000 * footballNetwork().flopsPerSample) / flops
  const systemOptions = {
    environments: perActor,
    unroll: perActor,
    batch,
    stepMs: machines.stepMs,
    actorRowMs: msOn(perActor * machines.coreFlops),
    learnerRowMs: msOn(learnerFlops / (1 + servers)),
    learnerCallMs: machines.callMs,
    ...(system === 'rl-seed' ? { servers } : { ahead: 2 }),
  }
  const network = { latencyMs: machines.latencyMs }
  const round = actors * perActor * perActor
  return await steadyRate(bench, { system, workers: 1 + servers + actors, network, systemOptions }, 1.5 * round, 5.5 * round)
}

const impalaRate = (bench: ClaimBench): Promise<number> => footballRate(bench, 'rl-impala', 13, 4, 2 * machines.p100Flops)

/** SEED has 208 cores for actors with each TPU core. @param batch - In unrolls of 32 environments */
const seedRate = (bench: ClaimBench, tpuCores = 2, batch = 4): Promise<number> =>
  footballRate(bench, 'rl-seed', 6.5 * tpuCores, batch, tpuCores * machines.tpuCoreFlops)

const football = {
  source: 'the survey; the task and the machines are our assumptions',
  seeds: 1,
  baseline:
    'rl-impala with two P100 and 416 cores; 21 ms per step, 20 GFLOP/s per core, accelerators at 30 % of their peak with 0.1 ms per call, unlimited bandwidth; SEED uses half of its TPU cores for inference',
}

/** The survey compares with IMPALA, but the paper may compare with SEED on 2 cores. So both ratios must reach the figure. */
function onEightCores(text: string, atLeast: number, batch: number): Claim {
  return defineClaim({
    ...football,
    text,
    sharesRuns: true,
    explanation:
      'The source leaves open whether the baseline is IMPALA or SEED on 2 cores, so we require both. The environments limit the simulated speed, and 8 TPU cores have four times as many.',
    setup: `the costs of Football on 8 TPU cores and 1,664 CPU cores, with batches of ${batch * perActor} unrolls`,
    control: { name: 'SEED on 2 TPU cores' },
    figures: {
      impala: { says: '# times the steps per second of IMPALA on two P100 and 416 CPU cores', above: 1, atLeast },
      twoCores: { says: '# times those of SEED on 2 TPU cores and 416 CPU cores', above: 1, atLeast },
    },
    async observe(bench) {
      const rate = await (bench.isControl ? seedRate(bench) : seedRate(bench, 8, batch))
      return { impala: rate / (await impalaRate(bench)), twoCores: rate / (await seedRate(bench)) }
    },
  })
}

const singleGames = { environments: 1, unroll: 20, batch: 8 }

const againstImpala = {
  source: 'the description of the architecture',
  isUnconfirmed: true,
  setup: '8 actors with one game of MinAtar Breakout each, and 512 hidden units',
  baseline: 'rl-impala, whose actors receive the parameters after every 20 steps',
  control: { name: 'rl-impala', system: 'rl-impala', systemOptions: singleGames },
}

function wideBreakout(fabric: 'threads' | 'virtual', steps: number): Trial {
  const wide = model('wide', { state: [4, 10, 10] }, ({ state }) => {
    const features = relu(dense(flatten(relu(conv2d(state, 16, 3))), 512))
    return concat([dense(features, 3), dense(features, 1)], 1)
  })
  const trial = lasting(steps, { model: wide, evaluationEpisodes: 1 })
  return { ...trial, workload: 'rl/minatar/breakout', fabric, workers: 9, systemOptions: singleGames }
}

/** A game of devices with random speeds and links, for a network of four random layers. */
function randomGame(devices: number, random: Rng): PartitionGame {
  const between = (low: number, high: number): number => low + (high - low) * random.uniform()
  const before = [0]
  for (let layer = 0; layer < 4; layer++) before.push(before[layer] + between(1, 5))
  const sent = before.map((_, cut) => (cut === 4 ? 0 : between(4, 400)))
  const player = (): Player => {
    const [speed, link, rate] = [between(1, 8), between(25, 100), between(1, 2)]
    return { own: before.map((work, cut) => work / speed + sent[cut] / link), load: before.map((work) => (rate * (before[4] - work)) / 20) }
  }
  return new PartitionGame(Array.from({ length: devices }, player), 2)
}

/** The lowest total cost of all assignments that begin with `cuts`. */
function optimum(game: PartitionGame, cuts: readonly number[] = []): number {
  const next = game.players[cuts.length]
  return next === undefined ? game.totalCost(cuts) : Math.min(...next.own.map((_, cut) => optimum(game, [...cuts, cut])))
}

export const centralInference: Readonly<Record<string, readonly Claim[]>> = {
  'rl-seed': [
    defineClaim({
      ...football,
      text: 'with 2 TPU cores, SEED is 1.6 times as fast as IMPALA',
      explanation: 'Each simulated core has one environment, so it is idle while it waits for an action.',
      setup: 'the costs of Football on 2 TPU cores and 416 CPU cores',
      control: { name: 'rl-impala' },
      figures: { impala: { says: '# times the steps per second of IMPALA on two P100', above: 1, atLeast: 1.6 } },
      observe: async (bench) => ({ impala: (await (bench.isControl ? impalaRate : seedRate)(bench)) / (await impalaRate(bench)) }),
    }),
    onEightCores('with 8 TPU cores, SEED is 4.1 times as fast', 4.1, 5),
    onEightCores('with 8 TPU cores and a batch five times as large, SEED is 4.5 times as fast', 4.5, 20),
    agentClaim({
      ...againstImpala,
      text: 'inference in batches on the learner is faster than inference for one environment on each actor',
      explanation:
        'Without an accelerator, one core computes all inference and all updates of SEED. The actors of IMPALA use the other cores.',
      figures: { speedUp: { says: '# times the steps per second of rl-impala on threads', above: 1, atLeast: 1.5 } },
      async observe({ own, run }) {
        const trial = wideBreakout('threads', 4800)
        return { speedUp: stepsPerSecond(await own.run(trial)) / stepsPerSecond(await run({ ...trial, system: 'rl-impala' })) }
      },
    }),
    agentClaim({
      ...againstImpala,
      text: 'only observations and actions are sent, which needs far less bandwidth than sending parameters',
      isCounted: true,
      figures: { bytes: { says: '# % of the bytes per step of rl-impala', below: 100, atMost: 10 } },
      async observe({ own, run }) {
        const perStep = (tried: Tried): number => bytesSent(tried) / tried.summary.steps
        const trial = wideBreakout('virtual', 1600)
        return { bytes: (100 * perStep(await own.run(trial))) / perStep(await run({ ...trial, system: 'rl-impala' })) }
      },
    }),
    agentClaim({
      text: 'the recurrent network of R2D2 is crucial: a feed-forward one scores lower',
      source: 'Kapturowski et al. 2019, figure 4',
      setup: '15,000 steps of memory-chain with 2 actors',
      baseline: 'the same learner with a feed-forward network',
      control: { name: 'a feed-forward network', systemOptions: { memory: 0 } },
      figures: { score: { says: 'a return of #', atLeast: 0.95 }, gain: { says: '# more than without memory', above: 0, atLeast: 0.5 } },
      async observe({ own, run }) {
        const trial = (memory: number) => ({ ...lasting(15_000), workload: 'rl/memory-chain', workers: 3, systemOptions: { memory } })
        const score = finalScore(await own.run(trial(32)))
        return { score, gain: score - finalScore(await run(trial(0))) }
      },
    }),
    defineClaim({
      text: 'inference, prefetching and training run at the same time',
      source: 'as a survey describes it, without a figure',
      setup: 'MountainCar on 10 workers, at 10 ms per step and 32 ms per update',
      baseline: 'a learner that also chooses the actions, with 9 actors instead of a server and 8 actors',
      control: { name: 'no server', systemOptions: { servers: 0 } },
      seeds: 1,
      figures: { gain: { says: 'servers=1 takes # times the steps per second of servers=0', above: 1.1 } },
      async observe(bench) {
        const trial = (servers: number) => ({ workers: 10, systemOptions: { servers, stepMs: 10, learnerRowMs: 0.03 } })
        return { gain: (await steadyRate(bench.own, trial(1), 10_000)) / (await steadyRate(bench, trial(0), 10_000)) }
      },
    }),
  ],
  'rl-coknight': [
    agentClaim({
      text: 'the server is 30 % less busy than that of SEED, and the agent still converges',
      source: 'abstract',
      explanation:
        'Inference is a small part of the work of this server, which also handles every message and computes every update. Slow links keep most layers there. The paper counts the use of a GPU, in a set-up that we do not know.',
      setup: 'CartPole on 8 devices with 1 to 1/8 of the speed of the server, and links of 10 or 1 MB/s',
      baseline: 'all layers on the server, as in SEED; the times leave out start-up',
      control: { name: 'all layers on the server', systemOptions: { cut: 'server' } },
      figures: {
        saved: { says: 'the server computes # % less per step than with all layers', above: 0, atLeast: 30 },
        score: { says: 'a return of #', atLeast: solved.cartPole },
      },
      async observe({ own, run }) {
        const devices = { speedSpread: 8, linkMBps: 10, linkSpread: 10 }
        const trial = (cut: string): Trial => ({ fabric: 'virtual', workers: 9, systemOptions: { ...devices, cut } })
        const perStep = ({ ranks, summary }: Tried): number => (ranks[0].computeSeconds - startSeconds) / summary.steps
        const split = await own.run(trial('game'))
        return { saved: 100 * (1 - perStep(split) / perStep(await run(trial('server')))), score: finalScore(split) }
      },
    }),
    defineClaim({
      text: 'best responses reach an equilibrium that costs little more than the best partition',
      source: 'abstract; the game and the bound are ours',
      explanation: 'A device ignores the delay that its load causes for the others, so an equilibrium can overload the server.',
      isProperty: true,
      seeds: 3,
      setup: '200 random games with 2 to 6 devices and 4 layers',
      baseline: 'the lowest total cost of all partitions',
      figures: { typical: { says: 'the median equilibrium costs # times the optimum' }, worst: { says: 'the worst # times', atMost: 1.2 } },
      async observe({ seed }) {
        const random = rng(seed, 0)
        const ratios = Array.from({ length: 200 }, (_, i) => {
          const game = randomGame(2 + (i % 5), random)
          return game.totalCost(game.equilibrium(game.players.map(() => 0))) / optimum(game)
        })
        return { typical: median(ratios), worst: Math.max(...ratios) }
      },
    }),
  ],
}
