import { rng as rngOf } from '../rng.ts'
import { upTo } from '../up-to.ts'
import type { MachineType } from './machine-types.ts'
import type { Planner } from './plan.ts'
import { type Provision, provision, stageSeconds, stagesOf } from './provision.ts'
import { RecurrentPolicy } from './recurrent-policy.ts'
import { sharesOf } from './stages.ts'

/** Of the training of the policy. */
const rounds = 100
const plansPerRound = 32
const learningRate = 0.05
/** How fast the baseline follows. */
const following = 0.1
/** What a plan counts for that cannot be fast enough: so many times what machines of the first type cost. */
const refused = 10

/** For each layer the number of a type, and what that costs. */
interface Plan {
  readonly choices: readonly number[]
  readonly cost: number
  /** Undefined where no machines make it fast enough. */
  readonly found: Provision | undefined
}

/**
 * HeterPS: a recurrent policy says which type of machine has which layer; neighbours on one type are a stage of a pipeline, and stages get
 * the machines with which all is cheapest, as long as a batch takes no longer than on `workers` machines of the first type that share rows.
 * What plans cost teaches the policy, by REINFORCE with a moving baseline b:
 *
 *   θ ← θ + η/N Σ ∇ log P(a) (R − b)     b ← (1 − γ) b + γ mean R     R = −log cost
 *
 * Unlike in the paper, its best plan and those of one type are then improved: runs of layers change their type while that saves money. It
 * draws the same numbers every time.
 *
 * @see Liu et al., HeterPS: distributed deep learning with reinforcement learning based scheduling in heterogeneous environments, Future Generation
 * Computer Systems 148, 2023
 */
export const hps: Planner = (layers, machines) => {
  const { workers, types } = machines
  const [first] = types as [MachineType]
  const most = stageSeconds(layers, machines, { start: 0, end: layers.length, machines: workers, type: first })
  const rowsOnlyCost = (most * workers * first.dollarsPerHour) / 3600

  const known = new Map<string, Plan>()
  const planOf = (choices: readonly number[]): Plan => {
    const key = choices.join()
    const earlier = known.get(key)
    if (earlier) return earlier
    const found = provision(layers, machines, stagesOf(choices.map((type) => types[type])), most)
    const plan = { choices, found, cost: found?.dollars ?? refused * rowsOnlyCost }
    known.set(key, plan)
    return plan
  }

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

/** Gives runs of layers another type, as long as there is one with which that saves money. */
function improved(plan: Plan, types: number, planOf: (choices: readonly number[]) => Plan): Plan {
  let best = plan
  for (const start of plan.choices.keys())
    for (let end = start + 1; end <= plan.choices.length; end++)
      for (const type of upTo(types)) best = cheapest([best, planOf(best.choices.map((own, l) => (l >= start && l < end ? type : own)))])
  return best === plan ? plan : improved(best, types, planOf)
}
