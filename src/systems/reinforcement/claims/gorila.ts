/** The claims of GORILA. The five games of MinAtar replace its 49 Atari games. */
import { mean } from '../../../base/statistics.ts'
import { dqn } from '../../../nn/models/dqn.ts'
import type { AnyEnvironmentSpec } from '../parts/environment.ts'
import { builtInEnvironment } from '../parts/environments/index.ts'
import { type Claim, finalScore } from '../../claim.ts'
import { defineClaim, type SeededBench } from '../../define-claim.ts'
import { agentClaim, steadyRate } from './agent-claim.ts'

const games = ['asterix', 'breakout', 'freeway', 'seaquest', 'space-invaders']
const [bundles, framesPerBundle, episodes] = [3, 12_000, 50]

/** The simulated machine: cores of 50 GFLOP/s, linked about as fast as by shared memory. */
const flopsPerMs = 5e7
const network = { latencyMs: 0.01, bandwidthBytesPerS: 1e10 }

/** The return of GORILA, minus that of serial DQN at its first evaluation after the same time. */
async function leadIn({ own, run }: SeededBench, game: string): Promise<number> {
  const workload = `minatar/${game}`
  const environment = builtInEnvironment(workload) as AnyEnvironmentSpec
  const model = dqn({ state: environment.observation, actions: environment.actions, body: { kind: 'mlp', hidden: [64] } })
  const learning = { start: 1000, explorationSteps: framesPerBundle / 2, copyEvery: 100, learningRate: 1e-3 }
  const systemOptions = { ...learning, learnerRowMs: model.flopsPerSample / flopsPerMs }
  const trial = { workload, fabric: 'virtual', systemOptions } as const
  const options = (evaluateEvery: number) => ({ model, evaluateEvery, evaluationEpisodes: episodes })
  const steps = bundles * framesPerBundle
  const gorila = await own.run({ ...trial, workers: 1 + bundles, network, steps, options: options(steps) })
  const serial = await run({ ...trial, system: 'rl-dqn', workers: 1, steps: 1.5 * framesPerBundle, options: options(framesPerBundle / 4) })
  const evaluations = serial.metrics.filter((row) => row.kind === 'evaluation')
  return finalScore(gorila) - (evaluations.find(({ time }) => time >= gorila.summary.trainSeconds)?.metric ?? Number.NaN)
}

export const gorilaClaims: Readonly<Record<string, readonly Claim[]>> = {
  'rl-gorila': [
    {
      text: 'it reaches at least 75 % of the human score in 25 of 49 Atari games',
      source: 'the survey',
      explanation: 'Training on 49 Atari games needs a cluster, and the games of MinAtar have no human scores.',
    },
    agentClaim({
      text: 'it beats serial DQN in 41 of 49 Atari games',
      source: 'abstract',
      explanation: 'The runs are short, so they describe the start of learning, when some games are still near a random policy.',
      setup: 'five MinAtar games with 64 hidden units, and 12,000 frames for each of 3 bundles',
      baseline: 'rl-dqn with the same network and options, after at least the same simulated time; each worker computes 50 GFLOP/s',
      control: { name: 'one bundle', workers: 2, steps: framesPerBundle },
      figures: { won: { says: 'it beats rl-dqn at equal time in # % of the games', above: 50, atLeast: (100 * 41) / 49 } },
      async observe(bench) {
        const wins: number[] = []
        // Unlike a comparison, the sign keeps the NaN of a missing evaluation.
        for (const game of games) wins.push(Math.max(0, Math.sign(await leadIn(bench, game))))
        return { won: 100 * mean(wins) }
      },
    }),
    defineClaim({
      text: 'many actors can feed one learner through a global replay memory, and one actor can feed many learners',
      source: 'as a survey describes it, without a figure',
      setup: 'MountainCar with replay=global, and one update for every 8 steps',
      baseline: 'one actor and one learner',
      control: { name: 'the added workers take the other role' },
      seeds: 1,
      figures: {
        acting: { says: '4 actors take # times the steps per second of one, at 2 ms per step', above: 1.1 },
        learning: { says: '4 learners allow # times the steps per second of one, at 16 ms per gradient', above: 1.1 },
      },
      async observe(bench) {
        const rate = (workers: number, options: object) =>
          steadyRate(bench, { workers, systemOptions: { replay: 'global', start: 100, ...options } }, 500)
        const gain = async (costs: object, addsLearners: boolean) =>
          (await rate(7, { ...costs, learners: addsLearners ? 4 : 1 })) / (await rate(4, costs))
        return { acting: await gain({ stepMs: 2 }, bench.isControl), learning: await gain({ learnerRowMs: 0.05 }, !bench.isControl) }
      },
    }),
  ],
}
