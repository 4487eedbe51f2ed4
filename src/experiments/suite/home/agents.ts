/** The home ground of agents: environments that are slower than learning. */
import { against, type Baseline, type Ground, oneWorker, simulated } from './ground.ts'

const actors = 8
const slow = { stepMs: 10 }

interface Acting {
  readonly workload?: string
  /** The workers that do not act. */
  readonly learners?: number
  /** Options that divide the environments of one actor among all. */
  readonly divided?: Readonly<Record<string, number>>
  readonly baseline?: Baseline
}

function slowEnvironments(systems: readonly string[], { workload = 'rl/cart-pole', learners = 0, divided, baseline }: Acting): Ground {
  const oneActor = learners === 0 ? oneWorker : { title: 'itself with one actor', workers: 1 + learners }
  return {
    id: systems[0]!,
    systems,
    situation: `${actors + learners} workers at 1 Gbit/s`,
    setting: { workload, ...simulated(actors + learners, 'lan'), systemOptions: { ...slow, ...divided } },
    baseline: { ...(baseline ?? oneActor), systemOptions: slow },
    measure: 'time to target',
  }
}

export const agentGrounds: readonly Ground[] = [
  slowEnvironments(['rl-ppo', 'rl-a2c', 'rl-a3c'], { divided: { environments: 1 } }),
  slowEnvironments(['rl-dppo'], { learners: 1, divided: { environments: 1 } }),
  slowEnvironments(['rl-impala', 'rl-seed', 'rl-coknight'], { learners: 1, divided: { environments: 1, batch: actors } }),
  slowEnvironments(['rl-apex', 'rl-gorila', 'rl-acme'], {
    learners: 1,
    divided: { environments: 1 },
    baseline: { ...against('rl-dqn'), workers: 1 },
  }),
  slowEnvironments(['rl-mappo'], { workload: 'rl/forage', divided: { environments: 2 } }),
  slowEnvironments(['rl-q'], { workload: 'rl/taxi' }),
  slowEnvironments(['rl-iql', 'rl-vdn'], { workload: 'rl/swap' }),
  slowEnvironments(['par-learn'], { workload: 'rl/maze' }),
]
