/** Workloads for reinforcement learning. */
import type { AgentWorkload } from './workload.ts'

export const agentWorkloads: readonly AgentWorkload[] = [
  {
    kind: 'agent',
    id: 'rl/cart-pole',
    title: 'balance a pole on a cart, solved at a mean return of 475',
    data: 'cart-pole',
    dataOptions: {},
    defaultSystems: ['rl-a3c', 'rl-impala'],
    maxSteps: 200_000,
    until: 475,
    systemOptions: {},
    quickTest: { steps: 600 },
    source: 'Barto, Sutton, Anderson 1983; CartPole-v1',
  },
  {
    kind: 'agent',
    id: 'rl/cliff-walk',
    title: 'three correct steps along a cliff; leaving early is safe, but earns only a quarter',
    data: 'cliff-walk',
    dataOptions: {},
    defaultSystems: ['rl-a3c', 'rl-impala'],
    maxSteps: 50_000,
    until: 0.95,
    systemOptions: {},
    source: 'after Schaul et al. 2016',
  },
]
