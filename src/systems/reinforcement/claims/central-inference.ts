import { add, concat, conv2d, dense, flatten, maxPool, relu } from '../../../nn/layers/index.ts'
import { model, type Model } from '../../../nn/model.ts'
import type { Tensor } from '../../../nn/trace.ts'
import { median } from '../../../base/quantile.ts'
import { PartitionGame, type Player } from '../parts/acting/partition-game.ts'
import { type Rng, rng } from '../../../base/rng.ts'
import { startSeconds } from '../../../engine/job/virtual-costs.ts'
import { bytesSent, type Claim, type ClaimBench, finalScore, type Trial, type Tried } from '../../claim.ts'
import { withSeeds } from '../../shared/claims/with-seeds.ts'
import { recalled } from './recalled.ts'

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
async function footballRate({ run }: ClaimBench, system: string, actors: number, batch: number, learnerFlops: number): Promise<number> {
  const msOn = (flops: number): number => (1000 * footballNetwork().flopsPerSample) / flops
  const systemOptions = {
    environments: perActor,
    unroll: perActor,
    batch,
    stepMs: machines.stepMs,
    actorRowMs: msOn(perActor * machines.coreFlops),
    learnerRowMs: msOn(learnerFlops),
    learnerCallMs: machines.callMs,
    ...(system === 'rl-impala' && { ahead: 2 }),
  }
  const network = { latencyMs: machines.latencyMs }
  const trial = { system, workload: 'rl/mountain-car', fabric: 'virtual', workers: 1 + actors, network, systemOptions } as const
  const after = async (unrolls: number) => {
    const steps = unrolls * actors * perActor * perActor
    return (await run({ ...trial, steps, options: { evaluateEvery: steps, evaluationEpisodes: 1 } })).summary
  }
  // The difference of two runs leaves out the start, during which a learner has nothing to do.
  const [short, long] = [await after(1.5), await after(5.5)]
  return (long.steps - short.steps) / (long.trainSeconds - short.trainSeconds)
}

const readingOfRatio =
  '. We compare with IMPALA, as the survey does. The paper may instead compare with SEED on 2 cores, which is a stricter claim; the finding shows that ratio too'

/**
 * SEED has 208 cores for actors with each TPU core.
 * @param batch - In unrolls of 32 environments
 */
function footballClaim(text: string, ratio: number, tpuCores: number, batch: number): Claim {
  return {
    text,
    source: `as a survey quotes it; the task and the machines are ${recalled}${tpuCores === 2 ? '' : readingOfRatio}`,
    explanation:
      'The simulated learner serves no requests during an update, and each core has one environment, so the actors wait. In the paper, inference and training overlap.',
    async measure(bench) {
      const seedRate = (cores: number, unrolls: number): Promise<number> =>
        footballRate(bench, 'rl-seed', 6.5 * cores, unrolls, cores * machines.tpuCoreFlops)
      const impala = await footballRate(bench, 'rl-impala', 13, 4, 2 * machines.p100Flops)
      const own = await seedRate(tpuCores, batch)
      const overTwo = tpuCores === 2 ? '' : `, and ${(own / (await seedRate(2, 4))).toFixed(2)} times SEED on 2 cores`
      const megaflops = (footballNetwork().flopsPerSample / 1e6).toFixed(0)
      return {
        baseline: `rl-impala with two P100 and 416 cores, against ${208 * tpuCores} cores for SEED; ${megaflops} MFLOP per state, ${machines.stepMs.toFixed(0)} ms per step, 20 GFLOP/s per core, accelerators at 30 % of their peak with 0.1 ms per call, unlimited bandwidth`,
        measured: `simulated: ${own.toFixed(0)} steps/s against ${impala.toFixed(0)}, which is ${(own / impala).toFixed(2)} times IMPALA${overTwo}`,
        expected: `at least ${ratio} times IMPALA`,
        holds: own >= ratio * impala,
      }
    },
  }
}

/** Eight actors with one game of Breakout each, and the network of MinAtar with 512 hidden units. */
function wideBreakout(system: string, fabric: 'threads' | 'virtual', steps: number): Trial {
  const wide = model('wide', { state: [4, 10, 10] }, ({ state }) => {
    const features = relu(dense(flatten(relu(conv2d(state, 16, 3))), 512))
    return concat([dense(features, 3), dense(features, 1)], 1)
  })
  const options = { model: wide, evaluateEvery: steps, evaluationEpisodes: 1 }
  return {
    system,
    workload: 'rl/minatar/breakout',
    fabric,
    workers: 9,
    steps,
    options,
    systemOptions: { environments: 1, unroll: 20, batch: 8 },
  }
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
    footballClaim('with 2 TPU cores, SEED is 1.6 times as fast as IMPALA', 1.6, 2, 4),
    footballClaim('with 8 TPU cores, SEED is 4.1 times as fast', 4.1, 8, 5),
    footballClaim('with 8 TPU cores and a batch five times as large, SEED is 4.5 times as fast', 4.5, 8, 20),
    {
      text: 'inference in batches on the learner is faster than inference for one environment on each actor',
      source: recalled,
      explanation:
        'Without an accelerator, one core computes all inference and all updates of SEED. The actors of IMPALA use the other cores.',
      async measure({ run }) {
        const rates: [number[], number[]] = [[], []]
        for (let repeat = 0; repeat < 3; repeat++)
          for (const [i, system] of ['rl-seed', 'rl-impala'].entries())
            rates[i].push((await run(wideBreakout(system, 'threads', 4800))).summary.samplesPerSecond)
        const [own, impala] = rates.map(median)
        return {
          baseline: 'rl-impala; eight actors with one game of MinAtar Breakout each, and 512 hidden units',
          measured: `measured: ${own.toFixed(0)} steps/s against ${impala.toFixed(0)}, which is ${(own / impala).toFixed(2)} times, median of three runs`,
          expected: 'at least 1.5 times',
          holds: own >= 1.5 * impala,
        }
      },
    },
    {
      text: 'only observations and actions are sent, which needs far less bandwidth than sending parameters',
      source: recalled,
      async measure({ run }) {
        const perStep = (tried: Tried): number => bytesSent(tried) / tried.summary.steps
        const own = perStep(await run(wideBreakout('rl-seed', 'virtual', 1600)))
        const impala = perStep(await run(wideBreakout('rl-impala', 'virtual', 1600)))
        return {
          baseline: 'rl-impala, whose actors receive the parameters after every 20 steps; MinAtar Breakout with 512 hidden units',
          measured: `measured: ${own.toFixed(0)} bytes per step against ${impala.toFixed(0)}, which is ${(100 - (100 * own) / impala).toFixed(1)} % less`,
          expected: 'at least 90 % less',
          holds: own <= 0.1 * impala,
        }
      },
    },
    {
      text: 'recurrent replay solves a task that needs memory, and a feed-forward network does not',
      source: `Kapturowski et al. 2019; ${recalled}`,
      async measure(bench) {
        const returnsWith = async (memory: number): Promise<number[]> =>
          (await withSeeds(bench, 3, { workload: 'rl/memory-chain', workers: 3, steps: 15_000, systemOptions: { memory } })).map(finalScore)
        const [recurrent, plain] = [await returnsWith(32), await returnsWith(0)]
        const text = (returns: readonly number[]): string => returns.map((each) => each.toFixed(2)).join(', ')
        return {
          baseline: 'the same learner with a feed-forward network, for 15000 steps of memory-chain',
          measured: `measured: returns of ${text(recurrent)} against ${text(plain)} with three seeds`,
          expected: 'always at least 0.95 with memory, and below 0.5 without',
          holds: Math.min(...recurrent) >= 0.95 && Math.max(...plain) < 0.5,
        }
      },
    },
  ],
  'rl-coknight': [
    {
      text: 'the server is 30 % less busy than that of SEED, and the agent still converges',
      source: 'abstract',
      explanation:
        'Inference is a small part of the work of this server, which also handles every message and computes every update. Slow links keep most layers there. The paper counts the use of a GPU, in a set-up that we do not know.',
      async measure(bench) {
        const devices = { speedSpread: 8, linkMBps: 10, linkSpread: 10 }
        const runsWith = (cut: string): Promise<Tried[]> => withSeeds(bench, 3, { workers: 9, systemOptions: { ...devices, cut } })
        const both = [await runsWith('game'), await runsWith('server')]
        const perStep = ({ ranks, summary }: Tried): number => (1e6 * (ranks[0].computeSeconds - startSeconds)) / summary.steps
        const [own, central] = both.map((runs) => median(runs.map(perStep)))
        const [ownReturn, centralReturn] = both.map((runs) => median(runs.map(finalScore)))
        return {
          baseline:
            'all layers on the server, on CartPole; eight devices with 1 to 1/8 of the speed of the server and links of 10 or 1 MB/s; 15 µs per pass or message, and 0.75 µs per state',
          measured: `simulated: ${own.toFixed(2)} µs per step without start-up against ${central.toFixed(2)}, which is ${(own / central).toFixed(2)} times; returns ${ownReturn.toFixed(0)} and ${centralReturn.toFixed(0)}, median of three seeds`,
          expected: 'at most 0.7 times, and both returns at least 475',
          holds: own <= 0.7 * central && Math.min(ownReturn, centralReturn) >= 475,
        }
      },
    },
    {
      text: 'best responses reach an equilibrium that costs little more than the best partition',
      source: 'abstract; the game and the bound are ours',
      explanation: 'A device ignores the delay that its load causes for the others, so an equilibrium can overload the server.',
      async measure() {
        const random = rng(1, 0)
        const ratios = Array.from({ length: 200 }, (_, i) => {
          const game = randomGame(2 + (i % 5), random)
          return game.totalCost(game.equilibrium(game.players.map(() => 0))) / optimum(game)
        })
        return {
          baseline: 'the lowest total cost of all partitions, in 200 random games with 2 to 6 devices and 4 layers',
          measured: `simulated: the equilibrium costs ${median(ratios).toFixed(2)} times as much in the median, and ${Math.max(...ratios).toFixed(2)} times at most`,
          expected: 'at most 1.2 times in every game',
          holds: Math.max(...ratios) <= 1.2,
        }
      },
    },
  ],
}
