import { type Stoppable, throwIfAborted } from '../../base/abort.ts'
import { DataError, ShapeError } from '../../base/errors.ts'
import type { PolicyJSON } from '../../nn/onnx/metadata.ts'
import { isDataset } from '../../data/dataset.ts'
import type { Prediction, PredictOptions, RowsToPredict } from '../../nn/inference/prediction.ts'
import type { Predictor } from '../../nn/predictor.ts'
import { kinds, requireOptions, shown } from '../../base/option-checks.ts'
import { bestAction } from '../../systems/reinforcement/parts/acting/choose.ts'
import { GreedyPlay, memoryWidthOf, type Returns, summariseReturns } from '../../systems/reinforcement/parts/acting/greedy-play.ts'
import { animate } from '../../systems/reinforcement/parts/animation.ts'
import {
  type AnyEnvironmentSpec,
  type EnvironmentInfo,
  type EnvironmentSpec,
  type Figure,
  widthOf,
} from '../../systems/reinforcement/parts/environment.ts'
import { guarded } from '../../systems/reinforcement/parts/guarded-environment.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { picturesOf } from '../../systems/reinforcement/parts/pictures.ts'
import { rng } from '../../base/rng.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { type Answerer, answerer, type Block, type ValueBlock } from '../../nn/inference/answerer.ts'
import { predictRowsOf } from '../../nn/inference/predict-rows.ts'
import { policyAnswerer } from './policy-answerer.ts'
import { concatenate } from '../../base/memory/concatenate.ts'

/** The random stream of the episodes that a trained policy plays. Neither training nor its evaluations use it. */
const playStream = 901

/** The largest number of episodes that run at once. */
const mostAtOnce = 100

/** The largest number of steps in an animation. */
const mostFrames = 500

/**
 * A trained agent: `await run.policy.act(observation)`. Close it after use, or bind it with `await using`.
 * @typeParam Action - `Float32Array` if the actions are continuous
 */
export class Policy<Action = number> implements AsyncDisposable {
  /** The policy network. Each row of its output starts with the scores of the actions, or with the continuous action. */
  readonly model: TrainedModel
  readonly environment: EnvironmentSpec<Action>
  #predictor: Promise<Predictor> | undefined
  /** The last call of `act`. Calls are queued, because the network runs one at a time. */
  #last: Promise<unknown> = Promise.resolve()
  /** The memory of a recurrent model; empty for other models. */
  readonly #memory: Float32Array

  constructor({ model, values, table }: TrainedModel, environment: EnvironmentSpec<Action>) {
    const { ranksOutputs: _, ...known } = table.policy ?? {}
    this.model = new TrainedModel(model, values, { ...table, policy: { ...known, environment: infoOf(environment) } })
    this.environment = environment
    this.#memory = new Float32Array(memoryWidthOf(model))
  }

  /**
   * The best action for an observation: the number of a choice, or continuous values within their bounds. A recurrent policy remembers the
   * observations since the last {@link reset}.
   * @throws {ShapeError} if the observation has the wrong length for the environment; {@link DataError} if a value is not a finite number
   */
  async act(observation: ArrayLike<number>): Promise<Action> {
    const { actions, bounds } = this.environment
    const output = await this.#output(stateOf(this.environment, observation))
    if (bounds === undefined) return bestAction(output, 0, actions) as Action
    return output.slice(0, actions).map((value, i) => Math.min(bounds.high[i]!, Math.max(bounds.low[i]!, value))) as Action
  }

  #output(state: Float32Array): Promise<Float32Array> {
    const memory = this.#memory
    const output = this.#last.then(async () => {
      this.#predictor ??= this.model.predictor({ batchSize: 1 })
      const { values } = await (await this.#predictor).predict(memory.length === 0 ? state : { state, memory })
      memory.set(values.subarray(values.length - memory.length))
      return values
    })
    this.#last = output.catch(() => undefined)
    return output
  }

  /** Predicts one object for each row, as every model does. Like {@link act}, it reads the observations in order. */
  async predictRows(rows: RowsToPredict, options: PredictOptions = {}): Promise<Prediction[]> {
    const predictions = await predictRowsOf(this, rows, options)
    return this.environment.bounds ? predictions : predictions.map(({ prediction }) => ({ prediction }))
  }

  /** @internal */
  [answerer](): Answerer {
    const answer: Answerer['answer'] = async (block) => {
      // A rejected call must not change the memory, so all rows are checked first.
      const states = observationsOf(block).map((each, row) => stateOf(this.environment, each, row))
      const outputs: Float32Array[] = []
      for (const state of states) outputs.push(await this.#output(state))
      return { rows: states.length, values: concatenate(Float32Array, outputs) }
    }
    const inputs = { kind: 'numbers', name: 'state', width: widthOf(this.environment), dtype: 'float32' } as const
    return policyAnswerer({ name: this.model.model.name, inputs, task: 'other', answer }, this.environment)
  }

  /** Clears the memory of a recurrent policy. Call it at the start of each episode. */
  reset(): void {
    this.#last = this.#last.then(() => this.#memory.fill(0))
  }

  /**
   * Plays new episodes without exploration. They differ from those of the training and of its evaluations, whatever the seed is.
   * @param options - The number of episodes (default: 100, unless the environment says otherwise), and their seed (default: 1)
   */
  async evaluate(options: { readonly episodes?: number; readonly seed?: number } & Stoppable = {}): Promise<Returns> {
    requireOptions('evaluate', options, { episodes: kinds.count, seed: kinds.wholeNumber, signal: kinds.signal })
    throwIfAborted(options.signal)
    const { episodes = this.environment.evaluationEpisodes ?? 100, seed = 1 } = options
    const random = rng(seed, playStream)
    await using play = new GreedyPlay(guarded(this.environment as AnyEnvironmentSpec), this.model.model, Math.min(episodes, mostAtOnce))
    await using predictor = await this.model.predictor({ batchSize: play.rows })
    const returns: number[] = []
    while (returns.length < episodes) {
      for (play.begin(random); !play.isOver;) await step(play, predictor, options)
      returns.push(...play.returns.subarray(0, episodes - returns.length))
    }
    return summariseReturns(returns)
  }

  /**
   * Plays one episode, and returns its first 500 steps as an animated SVG file. The pictures come from the environment's `draw`, or else
   * show the observations.
   * @param options - The seed of the episode (default: 1)
   */
  async animate(options: { readonly seed?: number } & Stoppable = {}): Promise<string> {
    requireOptions('animate', options, { seed: kinds.wholeNumber, signal: kinds.signal })
    throwIfAborted(options.signal)
    const environment = guarded(this.environment as AnyEnvironmentSpec)
    let made: { draw?(): readonly Figure[] } = {}
    const watched: AnyEnvironmentSpec = { ...environment, make: (random) => (made = environment.make(random)) }
    await using play = new GreedyPlay(watched, this.model.model, 1)
    await using predictor = await this.model.predictor({ batchSize: play.rows })
    const [returns, drawn, seen]: [number[], Figure[][], Float32Array[]] = [[], [], []]
    for (play.begin(rng(options.seed ?? 1, playStream)); ; await step(play, predictor, options)) {
      returns.push(play.returns[0]!)
      // An environment may change and reuse its figures.
      if (made.draw) drawn.push(made.draw().map((figure) => ({ ...figure })))
      else seen.push(play.inputs.state.slice(0, widthOf(environment)))
      if (play.isOver || returns.length > mostFrames) break
    }
    const picture = seen.length > 0 ? picturesOf(environment.observation, seen) : (frame: number) => drawn[frame]!
    return animate({ id: environment.id, returns, isWhole: play.isOver, picture })
  }

  /** Writes the network as ONNX, with a description of the environment. `loadPolicy` reads it. @param path - Ends in `.onnx` */
  save(path: string): void {
    this.model.save(path)
  }

  async close(): Promise<void> {
    await this.#last
    const predictor = await this.#predictor
    this.#predictor = undefined
    await predictor?.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

/** Checks an observation. A policy cannot fill in a missing value. Flags and texts of numbers count as numbers, as in a table. */
function stateOf(environment: EnvironmentInfo, observation: ArrayLike<unknown>, row?: number): Float32Array {
  const what = `act: wrong observation for ${environment.id}${row === undefined ? '' : ` in row ${row}`}`
  const expected = widthOf(environment)
  if (observation?.length !== expected)
    throw new ShapeError(`${what} — expected ${expected} numbers, got ${observation?.length ?? shown(observation)}`)
  return Float32Array.from(observation, (value, column) => {
    const isScalar = typeof value === 'string' ? value.trim() !== '' : typeof value === 'number' || typeof value === 'boolean'
    if (isScalar && Number.isFinite(Math.fround(Number(value)))) return Number(value)
    const got = `${shown(value)} as value ${column}`
    throw new DataError(faultText(what, 'finite numbers up to 3.4e38', got, 'correct the value'), { row: row ?? 0, column })
  })
}

/** Anything other than a dataset or a list of rows counts as one observation. */
function observationsOf(block: Block): readonly ArrayLike<number>[] {
  if ('given' in block) return [block.given as ArrayLike<number>]
  const { rows } = block
  const all = isDataset(block)
    ? Float32Array.from(block.features.values, (value) => value * block.normalize.scale + block.normalize.shift)
    : (block as ValueBlock<Float32Array>).values
  const width = all.length / rows
  return Array.from({ length: rows }, (_, row) => all.subarray(row * width, (row + 1) * width))
}

async function step(play: GreedyPlay, predictor: Predictor, options: Stoppable): Promise<void> {
  play.output.set((await predictor.predict(play.inputs, options)).values)
  play.step()
}

function infoOf({ id, observation, actions, bounds, players }: EnvironmentInfo): PolicyJSON['environment'] {
  return { id, observation, actions, ...(bounds && { bounds }), ...(players !== undefined && { players }) }
}
