/** The claims of A3C and IMPALA. */
import { parameterPrefix } from '../../../nn/graph/graph.ts'
import type { F32 } from '../../../base/memory/dtype.ts'
import type { Model } from '../../../nn/model.ts'
import { actorCritic } from '../../../nn/models/actor-critic.ts'
import { inferenceGraph } from '../../../nn/training-graph.ts'
import { GreedyPlay } from '../parts/acting/greedy-play.ts'
import { gamesOfAll } from '../parts/environments/minatar/index.ts'
import { rng } from '../../../base/rng.ts'
import { compile } from '../../../nn/runtime/compile.ts'
import { mean } from '../../../base/statistics.ts'
import { type Claim, finalScore, type Trial, type Tried } from '../../claim.ts'
import { defineClaim, type SeededBench } from '../../define-claim.ts'
import { agentClaim, costRatio, lasting, secondsOf, solved, steadyRate, stepsPerSecond } from './agent-claim.ts'

const linearSpeedUp = {
  source: 'section 4; the tolerances are ours',
  baseline: 'one worker; the times leave out evaluations and start-up',
  control: { name: 'one worker', workers: 1 },
  explanation:
    'CartPole needs few updates, and their number varies widely between seeds. Here, one worker already has eight environments, and the learning rate is not tuned for each number of workers. The paper uses Atari games.',
}

async function speedUp({ own, run }: SeededBench, fabric: 'virtual' | 'threads', workers: number): Promise<number> {
  const trial = { fabric, workers, options: { evaluateEvery: 2000 } }
  return 1 / costRatio(secondsOf, solved.cartPole, await own.run(trial), await run({ ...trial, workers: 1 }))
}

/** The mean returns of a random policy with all six actions, in the MinAtar games. They count as 0 %, and `fullReturn` as 100 %. */
const randomReturns: Readonly<Record<string, number>> = {
  asterix: 0.47,
  breakout: 0.5,
  freeway: 0.14,
  seaquest: 0.11,
  'space-invaders': 2.88,
}
const [fullReturn, episodes] = [10, 30]

/** The mean of the capped, normalised returns of a trained network in all games, in percent. */
async function scoreOnAllGames(model: Model, { learned }: Tried, seed: number): Promise<number> {
  await using executable = await compile(inferenceGraph(model), { batchSize: episodes, driver: 'onnxruntime' })
  const parameters = Object.fromEntries(model.parameters.map(({ name }) => [parameterPrefix + name, learned[name]?.values as F32]))
  const scores: number[] = []
  for (const game of gamesOfAll) {
    const play = new GreedyPlay(game, model, episodes)
    const pass = executable.bind({ ...parameters, ...play.inputs, output: play.output })
    for (play.begin(rng(seed)); !play.isOver; play.step()) await pass.run()
    scores.push(Math.min(1, (mean([...play.returns]) - randomReturns[game.id]) / (fullReturn - randomReturns[game.id])))
  }
  return 100 * mean(scores)
}

export const actorCritics: Readonly<Record<string, readonly Claim[]>> = {
  'rl-a3c': [
    agentClaim({
      ...linearSpeedUp,
      text: 'the speed-up of training is roughly linear in the number of actor-learners',
      setup: 'CartPole until it is solved, with a simulated core for each worker',
      figures: {
        two: { says: '2 workers are # times as fast as one', above: 1, atLeast: 1.68 },
        four: { says: '4 workers # times', above: 1, atLeast: 2.96 },
        eight: { says: '8 workers # times', above: 1, atLeast: 5.52 },
        sixteen: { says: '16 workers # times', above: 1, atLeast: 10 },
      },
      async observe(bench) {
        const of = (workers: number) => speedUp(bench, 'virtual', workers)
        return { two: await of(2), four: await of(4), eight: await of(8), sixteen: await of(16) }
      },
    }),
    agentClaim({
      ...linearSpeedUp,
      text: 'the speed-up is roughly linear on the threads of one machine',
      setup: 'CartPole until it is solved',
      figures: { two: { says: '2 threads are # times as fast as one', above: 1, atLeast: 1.68 } },
      observe: async (bench) => ({ two: await speedUp(bench, 'threads', 2) }),
    }),
  ],
  'rl-impala': [
    {
      text: 'one network for 30 tasks of DMLab reaches 49.4 % of the human score, against 23.8 % with A3C',
      source: 'section 5.3.1; table 3, where the first figure includes population-based training',
      explanation: 'This needs DMLab and billions of frames. The next claim compares both systems on MinAtar, which has no human scores.',
    },
    agentClaim({
      text: 'with one network for many tasks, it scores higher than A3C',
      source: 'section 5.3.1',
      explanation:
        'These runs end while most games are still near a random policy, so one game can decide. The paper trains a deep network on billions of frames.',
      setup: '150,000 steps of five MinAtar games with 8 actors and one network of 64 hidden units',
      baseline: `rl-a3c with as many actors and steps; a random policy scores 0 points, and a return of ${fullReturn} or more scores 100`,
      control: { name: 'rl-a3c', system: 'rl-a3c', workers: 8 },
      figures: { score: { says: '# of 100 normalised points' }, gain: { says: '# more than rl-a3c', above: 0 } },
      async observe({ own, run, seed }) {
        const model = actorCritic({ state: [10, 10, 10], actions: 6, body: { kind: 'mlp', hidden: [64] } })
        const trial = { ...lasting(150_000, { model, evaluationEpisodes: 1 }), workload: 'minatar/all', workers: 9 }
        const score = await scoreOnAllGames(model, await own.run(trial), seed)
        return { score, gain: score - (await scoreOnAllGames(model, await run({ ...trial, system: 'rl-a3c', workers: 8 }), seed)) }
      },
    }),
    agentClaim({
      text: 'with uneven environments, it takes 20,500 frames per second; batched A2C takes 5,000 if it waits after each step, and 17,500 if it waits after each unroll',
      source: 'table 1, task 2, without a GPU',
      explanation:
        'The ratios depend on how uneven the steps are. Their distribution here is our choice, and the paper uses a level of DMLab.',
      setup: '16 actors whose steps of CartPole take 5 ms on average, log-normal with σ = 1',
      baseline: 'rl-a2c on the same 16 environments',
      control: { name: 'rl-a2c that waits after each unroll' },
      figures: {
        step: { says: '# times the steps per second of A2C that waits after each step', above: 1, atLeast: 4.1 },
        unroll: { says: '# times those of A2C that waits after each unroll', above: 1, atLeast: 1.17 },
      },
      async observe({ run, isControl }) {
        const rateOf = async (system: string, workers: number, options: object): Promise<number> => {
          const systemOptions = { unroll: 20, stepMs: 5, stepSpread: 1, ...options }
          return stepsPerSecond(await run({ ...lasting(9600), system, workers, systemOptions }))
        }
        const [byStep, byUnroll] = [await rateOf('rl-a2c', 1, { environments: 16 }), await rateOf('rl-a2c', 16, { environments: 1 })]
        const rate = isControl ? byUnroll : await rateOf('rl-impala', 17, { environments: 1, batch: 16, ahead: 2 })
        return { step: rate / byStep, unroll: rate / byUnroll }
      },
    }),
    agentClaim({
      text: 'the throughput grows with the number of actors',
      source: 'section 5.1; table 1',
      setup: 'CartPole at 1 ms per step',
      baseline: 'one actor',
      control: { name: 'one actor', workers: 2 },
      figures: { speedUp: { says: '4 actors take # times the steps per second of one', above: 1, atLeast: 3 } },
      async observe({ own, run }) {
        const trial = { ...lasting(20_000), workers: 5, systemOptions: { stepMs: 1 } }
        return { speedUp: stepsPerSecond(await own.run(trial)) / stepsPerSecond(await run({ ...trial, workers: 2 })) }
      },
    }),
    agentClaim({
      text: 'V-trace keeps learning stable when actors lag behind the learner',
      source: 'abstract; section 5.2.2',
      setup: '8,000 steps of cliff-walk, whose best return is 1, with 8 actors that never wait',
      baseline: 'the same actors and learner without a correction',
      control: { name: 'no correction', systemOptions: { correction: 'none' } },
      figures: { gain: { says: 'the return is # higher than without V-trace', above: 0, atLeast: 0.5 } },
      async observe({ own, run }) {
        const trial = (correction: string): Trial => {
          const systemOptions = { correction, ahead: 1000, unroll: 8, batch: 4, learningRate: 2e-3 }
          return { ...lasting(8000), workload: 'rl/cliff-walk', workers: 9, systemOptions }
        }
        return { gain: finalScore(await own.run(trial('v-trace'))) - finalScore(await run(trial('none'))) }
      },
    }),
    defineClaim({
      text: '8 learner GPUs instead of 1 speed up the training by a factor of 7, from 30,000 to 210,000 frames per second',
      source: 'section 5.3.1',
      setup: "a small network on MountainCar with 16 fast actors, links of 100 Mbit/s, and learners as slow as the paper's",
      baseline: 'one learner; each learner takes batches of 32 × 100 steps, at 7,500 steps per second',
      control: { name: 'one learner and 7 more actors', systemOptions: { learners: 1 } },
      seeds: 1,
      figures: { gain: { says: '8 learners take # times the steps per second of one', above: 1.1, atLeast: 7 } },
      async observe(bench) {
        // A step has four frames, and costs the learner four forward passes.
        const systemOptions = { environments: 32, unroll: 100, learnerRowMs: 1000 / 30_000 }
        const network = { latencyMs: 0.25, bandwidthBytesPerS: 12.5e6 }
        const eight = await steadyRate(bench.own, { workers: 24, network, systemOptions: { ...systemOptions, learners: 8 } }, 50_000)
        return { gain: eight / (await steadyRate(bench, { workers: 17, network, systemOptions }, 50_000)) }
      },
    }),
  ],
}
