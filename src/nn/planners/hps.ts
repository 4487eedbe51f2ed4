import { rng as rngOf } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import type { MachineType } from './machine-types.ts'
import { type Planner, sharesOf } from './plan.ts'
import { type Provision, provision, stageSeconds, stagesOf } from './provision.ts'
import { RecurrentPolicy } from './recurrent-policy.ts'

/** Parameters for training the policy. */
const rounds = 100
const plansPerRound = 32
const learningRate = 0.05
/** γ, the rate at which the baseline follows the mean reward. */
const following = 0.1
/** The cost of a plan that cannot be fast enough, as a multiple of the cost on machines of the first type. */
const refused = 10

/** The index of the machine type of each layer, and the cost of these choices. */
interface Plan {
  readonly choices: readonly number[]
  readonly cost: number
  /** Undefined if no number of machines makes the plan fast enough. */
  readonly found: Provision | undefined
}

/**
 * HeterPS uses a recurrent policy to choose a machine type for each layer. Consecutive layers of one type form a pipeline stage. The stages
 * get the numbers of machines that minimise the cost, provided that a batch takes no longer than with data parallelism on `workers`
 * machines of the first type. The policy learns from the costs by REINFORCE, with a moving baseline b:
 *
 *   θ ← θ + η/N Σ ∇ log P(a) (R − b)     b ← (1 − γ) b + γ mean R     R = −log cost
 *
 * Unlike in the paper, a local search then improves the best plan and the plans with a single type. The seed is fixed, so the result is
 * deterministic.
 *
 * @see Liu et al., HeterPS: distributed deep learning with reinforcement learning based scheduling in heterogeneous environments, Future
 * Generation Computer Systems 148, 2023
 */
export const hps: Planner = (layers, machines) => {
  const { workers, types } = machines
  const [first] = types as [MachineType]
  const most = stageSeconds(layers, machines, { start: 0, end: layers.length, machines: workers, type: first })
  const rowsOnlyCost = (most * workers * first.dollarsPerHour) / 3600

  const known = new Map<string, Plan>()
  const planOf = (choices: readonly number[]): Plan =>
    known.getOrInsertComputed(choices.join(), () => {
      const found = provision(layers, machines, stagesOf(choices.map((type) => types[type])), most)
      return { choices, found, cost: found?.dollars ?? refused * rowsOnlyCost }
    })

  const rng = rngOf(1)
  const policy = new RecurrentPolicy(layers.length, types.length, rng)
  const ofOneType = [...types.keys()].map((type) => planOf(layers.map(() => type)))
  let best = cheapest(ofOneType)
  let baseline: number | undefined
  for (let round = 0; round < rounds; round++) {
    const draws = upTo(plansPerRound).map(() => policy.draw(rng))
    const plans = draws.map(({ choices }) => planOf(choices))
    const rewards = plans.map(({ cost }) => -Math.log(cost / rowsOnlyCost))
    const mean = rewards.reduce((sum, reward) => sum + reward, 0) / plansPerRound
    const expected = baseline ?? mean
    const advantages = rewards.map((reward) => reward - expected)
    policy.learn(draws, advantages, learningRate)
    baseline = (1 - following) * expected + following * mean
    best = cheapest([best, ...plans])
  }

  const { choices, found } = cheapest([best, ...ofOneType].map((plan) => improved(plan, types.length, planOf)))
  const { stages, dollars, seconds } = found as Provision
  return {
    layers: sharesOf(layers, stages).map((share, l) => ({ ...share, machine: types[choices[l]] })),
    cost: dollars,
    rowsOnlyCost,
    unit: 'dollars',
    speedup: most / seconds,
  }
}

const cheapest = (plans: readonly Plan[]): Plan => plans.reduce((best, plan) => (plan.cost < best.cost ? plan : best))

/** Local search: changes the type of consecutive layers until no such change lowers the cost. */
function improved(plan: Plan, types: number, planOf: (choices: readonly number[]) => Plan): Plan {
  let best = plan
  for (const start of plan.choices.keys())
    for (let end = start + 1; end <= plan.choices.length; end++)
      for (const type of upTo(types)) best = cheapest([best, planOf(best.choices.map((own, l) => (l >= start && l < end ? type : own)))])
  return best === plan ? plan : improved(best, types, planOf)
}
