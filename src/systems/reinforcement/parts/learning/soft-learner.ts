import { parameterPrefix } from '../../../../nn/graph/graph.ts'
import type { F32 } from '../../../../base/memory/dtype.ts'
import type { Rng } from '../../../../base/rng.ts'
import { viewsByName } from '../../../../engine/parameters/layout.ts'
import { goOn, learned } from '../../../../engine/roles/learned.ts'
import type { Network } from '../../../../engine/roles/network.ts'
import type { Site, State, Task } from '../../../../engine/roles/role.ts'
import { timed } from '../agent.ts'
import type { EnvironmentInfo } from '../environment.ts'
import { diverged } from '../not-finite.ts'
import { type TransitionField, transitionFields } from '../replay/n-step.ts'
import { emptySample, type Sample } from '../replay/rows.ts'
import { criticGraph, criticPrefix, policyGraph, targetPrefix } from './soft-graphs.ts'

/** The networks of soft actor-critic. `targets` has the layout of the critics' parameters. */
export interface SoftNetworks {
  readonly policy: Network
  readonly critics: Network
  readonly targets: F32
}

/** The settings of a {@link SoftLearner}. */
export interface SoftLearnerOptions {
  readonly batch: number
  /** The entropy that α aims for; undefined keeps α as it is. */
  readonly entropy: number | undefined
}

/** Computes the gradients of soft actor-critic, each with one run of a graph. Sample into `sample`, and apply each gradient yourself. */
export class SoftLearner {
  readonly sample: Sample<TransitionField>
  readonly #site: Pick<Site, 'kernels'>
  readonly #networks: SoftNetworks
  readonly #noise: F32
  readonly #errors: F32
  #criticPass!: () => Task
  #policyPass!: () => Task

  static *open(
    site: Pick<Site, 'advance' | 'kernels'>,
    networks: SoftNetworks,
    environment: EnvironmentInfo,
    { batch, entropy }: SoftLearnerOptions,
  ): Task<SoftLearner> {
    const { policy, critics, targets } = networks
    const learner = new SoftLearner(site, networks, environment, batch)
    const shared = { noise: learner.#noise, ...viewsByName(critics.memory.layout, critics.memory.parameters, criticPrefix) }
    const ofCritics = criticGraph(policy.model, critics.model, environment.bounds as NonNullable<EnvironmentInfo['bounds']>, batch, entropy)
    const criticPass = yield* critics.bind(ofCritics, batch, {
      ...shared,
      ...learner.sample.rows,
      ...viewsByName(policy.memory.layout, policy.memory.parameters, parameterPrefix),
      ...viewsByName(critics.memory.layout, targets, targetPrefix),
      error: learner.#errors,
    })
    const policyPass = yield* policy.bind(policyGraph(policy.model, critics.model, batch), batch, {
      ...shared,
      state: learner.sample.rows.state,
    })
    // In forward passes of one network: the policy, two targets and two gradients; then the policy's gradient through two critics.
    learner.#criticPass = timed(site, criticPass, batch, 1 + 2 + 2 * 3)
    learner.#policyPass = timed(site, policyPass, batch, 3 + 2 * 2)
    return learner
  }

  private constructor(site: Pick<Site, 'kernels'>, networks: SoftNetworks, environment: EnvironmentInfo, batch: number) {
    this.sample = emptySample(transitionFields(environment), batch)
    this.#site = site
    this.#networks = networks
    this.#noise = new Float32Array(batch * environment.actions)
    this.#errors = new Float32Array(2 * batch)
  }

  /** Writes the gradient of the critics and of log α. @throws {DivergedError} if an error of a critic is not finite */
  *criticGradient(random: Rng): Task {
    this.#drawNoise(random)
    yield* this.#criticPass()
    let sum = 0
    for (let i = 0; i < this.#errors.length; i++) sum += this.#errors[i]
    if (!Number.isFinite(sum)) throw diverged('soft actor-critic', sum, this.#networks.critics.updates)
  }

  /** Writes the gradient of the policy. */
  *policyGradient(random: Rng): Task {
    this.#drawNoise(random)
    yield* this.#policyPass()
  }

  /** θ⁻ ← (1 − τ) θ⁻ + τ θ. */
  moveTargets(tau: number): void {
    const { critics, targets } = this.#networks
    this.#site.kernels.scale(1 - tau, targets)
    this.#site.kernels.axpy(tau, critics.memory.parameters, targets)
  }

  /** All networks with their optimiser state. The names of the policy have no prefix. */
  state(): State {
    const { policy, critics, targets } = this.#networks
    const ofCritics = Object.entries(learned(critics)).map(([name, tensor]) => [criticPrefix + name, tensor])
    return { ...learned(policy), ...Object.fromEntries(ofCritics), [targetPrefix]: { shape: [targets.length], values: targets } }
  }

  /** Restores the critics and their targets from a {@link SoftLearner.state}. Without one, the targets become a copy of the critics. */
  restore(state: State | undefined): void {
    const { critics, targets } = this.#networks
    const ofCritics = Object.entries(state ?? {}).filter(([name]) => name.startsWith(criticPrefix))
    goOn(critics, state && Object.fromEntries(ofCritics.map(([name, tensor]) => [name.slice(criticPrefix.length), tensor])))
    targets.set(state?.[targetPrefix]?.values ?? critics.memory.parameters)
  }

  #drawNoise(random: Rng): void {
    for (let i = 0; i < this.#noise.length; i++) this.#noise[i] = random.normal()
  }
}
