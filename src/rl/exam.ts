import { outputNamed } from '../graph/graph.ts'
import type { Network } from '../train/roles/network.ts'
import type { Site, Task } from '../train/roles/role.ts'
import { rng } from '../rng.ts'
import type { Bound } from '../runtime/executable.ts'
import { agentOptions } from './agent.ts'
import { bestAction } from './choose.ts'
import { type EnvironmentSpec, widthOf } from './environment.ts'
import { learned } from '../train/roles/learned.ts'

/** Episodes of an exam, all at once. */
const episodes = 100

/**
 * What a policy is worth: the mean return of 100 fresh episodes, each with the best action by the network in every state. Learners take it on their way, and
 * it says when they have learned enough. It takes no time on the clock of `virtual`.
 */
export class Exam {
  readonly #site: Site
  readonly #spec: EnvironmentSpec
  readonly #state: Float32Array
  readonly #scores: Float32Array
  readonly #pass: Bound
  readonly #network: Network
  #next = 0
  #taken = 0

  static *open(site: Site, spec: EnvironmentSpec, network: Network): Task<Exam> {
    const outputs = Number(outputNamed(network.model.graph, 'output').shape[1])
    const [state, scores] = [new Float32Array(episodes * widthOf(spec)), new Float32Array(episodes * outputs)]
    return new Exam(site, spec, network, state, scores, yield* network.forward(episodes, { state }, scores))
  }

  private constructor(site: Site, spec: EnvironmentSpec, network: Network, state: Float32Array, scores: Float32Array, pass: Bound) {
    this.#site = site
    this.#spec = spec
    this.#network = network
    this.#state = state
    this.#scores = scores
    this.#pass = pass
  }

  /** After so many steps of the environment: whether to go on. When it is time, and at the end, it reports an exam and saves what was learned. */
  *goesOn(steps: number): Task<boolean> {
    const { options, maxSteps, firstStep, resumed, report, save, stopRequested } = this.#site
    if (steps < this.#next && steps < maxSteps && !stopRequested()) return true
    this.#next = steps + agentOptions(options).evaluateEvery
    // What a run goes on from has been examined.
    if (resumed !== undefined && steps === firstStep) return steps < maxSteps
    const mean = yield* this.score()
    report(steps, mean, { split: 'test', metric: mean })
    return yield* save(() => learned(this.#network))
  }

  /** The mean return of fresh episodes. */
  *score(): Task<number> {
    const [width, outputs] = [this.#state.length / episodes, this.#scores.length / episodes]
    const random = rng(this.#site.seed, 900 + this.#taken++)
    const at = (e: number): Float32Array => this.#state.subarray(e * width, (e + 1) * width)
    const running = new Map(Array.from({ length: episodes }, (_, e) => [e, this.#spec.make(random)]))
    for (const [e, environment] of running) environment.reset(at(e))
    let sum = 0
    while (running.size > 0) {
      yield this.#pass.run()
      for (const [e, environment] of running) {
        sum += environment.step(bestAction(this.#scores, e * outputs, this.#spec.actions), at(e))
        if (environment.terminated || environment.truncated) running.delete(e)
      }
    }
    return sum / episodes
  }
}
