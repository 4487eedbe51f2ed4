import { present } from '../../../base/present.ts'
import { rng, word } from '../../../base/rng.ts'
import type { Bound } from '../../../nn/runtime/executable.ts'
import { learned } from '../../../engine/roles/learned.ts'
import { Network } from '../../../engine/roles/network.ts'
import type { Judged, Site, State, Task } from '../../../engine/roles/role.ts'
import { GreedyPlay, type Returns, summariseReturns } from './acting/greedy-play.ts'
import { agentInput } from './agent.ts'
import type { AnyEnvironmentSpec } from './environment.ts'

/** The random stream of evaluations. Training never uses it, because the streams of `site.rng` start at 1000. */
const examStream = 900

/** The largest number of steps between two reports. A report can also write a checkpoint. */
const reportEvery = 10_000

/** A request to stop cancels an evaluation within this many of its steps. */
const stopCheckEvery = 1024

/** A network, or a table that computes the same scores faster. */
export type Examined = Pick<Network, 'model' | 'forward'>

/**
 * Evaluates a policy by the mean return of new episodes with greedy actions, reports it, saves checkpoints, and decides when to stop.
 *
 * Most evaluations play only a few episodes. If their mean may reach `until.return`, and at the end of the run, a full evaluation with
 * other episodes counts instead. Evaluations count as training time, except on the clock of `virtual`.
 */
export class Exam {
  readonly #site: Site
  readonly #environment: AnyEnvironmentSpec
  readonly #network: Examined
  readonly #state: () => State
  /** By the number of episodes. */
  readonly #plays = new Map<number, { readonly play: GreedyPlay; readonly pass: Bound }>()
  readonly #lags = new Mean()
  readonly #returns = new Mean()
  #nextEvaluation = 0
  #nextReport = 0
  #lastReturn = Number.NaN
  #bestReturn = Number.NEGATIVE_INFINITY

  /** @param state - What a checkpoint holds. It must include the model's parameters (default: `learned(network)`). */
  static *open(
    site: Site,
    environment: AnyEnvironmentSpec,
    network: Examined,
    state = (): State => learned(network as Network),
  ): Task<Exam> {
    const exam = new Exam(site, environment, network, state)
    yield* exam.#playOf(agentInput(site.input).agentEvaluation.quickEpisodes)
    return exam
  }

  private constructor(site: Site, environment: AnyEnvironmentSpec, network: Examined, state: () => State) {
    this.#site = site
    this.#environment = environment
    this.#network = network
    this.#state = state
  }

  /** Notes the summed policy lag of `count` experiences: the updates since the parameters that acted. The next report has the mean. */
  noteLag(updates: number, count = 1): void {
    this.#lags.add(updates, count)
  }

  /** Notes finished training episodes. The next report has their mean return. @param sum - The sum of their returns */
  noteEpisodes(sum: number, count = 1): void {
    this.#returns.add(sum, count)
  }

  /** Whether {@link goesOn} has work to do. If not, a fast loop can skip that call. */
  isDue(steps: number): boolean {
    return steps >= this.#nextReport || steps >= this.#site.maxSteps || this.#site.stopRequested()
  }

  /** Returns whether to continue after `steps` environment steps. At regular intervals and at the end, it evaluates, reports and saves. */
  *goesOn(steps: number): Task<boolean> {
    if (!this.isDue(steps)) return true
    const { input, maxSteps, firstStep, resumed, now, report, save, stopRequested } = this.#site
    const evaluates = steps >= this.#nextEvaluation || steps >= maxSteps || stopRequested()
    if (evaluates) this.#nextEvaluation = steps + agentInput(input).evaluateEvery
    this.#nextReport = Math.min(this.#nextEvaluation, steps + reportEvery)
    // The checkpoint of a resumed run was reported already.
    if (resumed !== undefined && steps === firstStep) {
      this.#nextEvaluation = this.#nextReport
      return steps < maxSteps
    }
    const from = now()
    const score = evaluates ? yield* this.#evaluate(steps) : undefined
    this.#lastReturn = score?.mean ?? this.#lastReturn
    const acting = present({ policyLag: this.#lags.take(), trainingReturn: this.#returns.take() })
    report(steps, this.#lastReturn, score ? this.#judged(steps, score, now() - from) : 'later', acting)
    return yield* save(this.#state)
  }

  /** The best evaluation so far brings its parameters along, so that the driver can keep them. */
  #judged(steps: number, { mean, returns }: Returns, seconds: number): Judged {
    const judged = { split: 'test', metric: mean, episodes: returns.length, seconds } as const
    if (steps === 0 || !(mean >= this.#bestReturn) || !(this.#network instanceof Network)) return judged
    this.#bestReturn = mean
    const parameters = Object.entries(this.#network.state).map(([name, { values }]) => [name, values.slice() as Float32Array] as const)
    return { ...judged, parameters: Object.fromEntries(parameters) }
  }

  /** Returns undefined if the user asked for a stop before the episodes ended. */
  *#evaluate(steps: number): Task<Returns | undefined> {
    const { episodes, quickEpisodes, target = Number.POSITIVE_INFINITY } = agentInput(this.#site.input).agentEvaluation
    if (steps < this.#site.maxSteps && quickEpisodes < episodes) {
      const quick = yield* this.#score(steps, quickEpisodes)
      if (quick === undefined || !(quick.mean + quick.standardError >= target)) return quick
    }
    return yield* this.#score(steps, episodes)
  }

  *#score(steps: number, episodes: number): Task<Returns | undefined> {
    const { seed, stopRequested } = this.#site
    const { play, pass } = yield* this.#playOf(episodes)
    play.begin(rng(word(seed, examStream, steps, episodes), examStream))
    for (let step = 1; !play.isOver; step++) {
      if (step % stopCheckEvery === 0 && stopRequested()) return undefined
      yield pass.run()
      play.step()
    }
    return summariseReturns(Array.from(play.returns))
  }

  *#playOf(episodes: number): Task<{ readonly play: GreedyPlay; readonly pass: Bound }> {
    const known = this.#plays.get(episodes)
    if (known !== undefined) return known
    const play = new GreedyPlay(this.#environment, this.#network.model, episodes)
    const made = { play, pass: yield* this.#network.forward(play.rows, play.inputs, play.output) }
    this.#plays.set(episodes, made)
    return made
  }
}

/** The mean of the values since the last `take`. */
class Mean {
  #sum = 0
  #count = 0

  add(sum: number, count: number): void {
    this.#sum += sum
    this.#count += count
  }

  take(): number | undefined {
    const mean = this.#count === 0 ? undefined : this.#sum / this.#count
    this.#sum = this.#count = 0
    return mean
  }
}
