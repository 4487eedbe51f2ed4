/** The options and the loop that systems with a table share. A round is the steps that a worker takes between two exchanges. */
import type { F32 } from '../../../../base/memory/dtype.ts'
import type { Bound } from '../../../../nn/runtime/executable.ts'
import type { Site, State, Task } from '../../../../engine/roles/role.ts'
import { option } from '../../../define.ts'
import { linearEpsilon } from '../acting/value-actor.ts'
import { agentInput, modelOf } from '../agent.ts'
import { type AnyEnvironmentSpec, widthOf } from '../environment.ts'
import { Exam, type Examined } from '../exam.ts'
import { stepMs } from '../step-ms.ts'

/** The options that `rl-q`, `rl-iql` and `rl-vdn` share. */
export const tableOptions = {
  gamma: option.number({ default: 0.99, min: 0, max: 1, doc: 'γ, discount factor' }),
  epsilon: option.number({ default: 0.05, min: 0, max: 1, doc: 'ε, final probability of a random action' }),
  exploration: option.number({ default: 0.5, min: 0, max: 1, doc: 'fraction of the run during which ε falls from 1 to `epsilon`' }),
  exchangeEvery: option.integer({ default: 1000, min: 1, doc: 'K, steps of each worker between two averages of the tables' }),
  stepMs,
}

/** The time of one update of a table on the clock of `virtual`, in seconds. */
export const updateSeconds = 1e-7

/** A table, as an evaluation sees it. */
export interface ExaminedTable {
  /** Writes the score of each action. */
  score(observation: F32, into: F32): void
  toState(): State
}

/** Opens an {@link Exam} that looks up the scores in a table, which is much faster than the network of the saved policy. */
export function openTableExam(site: Site, environment: AnyEnvironmentSpec, table: ExaminedTable): Task<Exam> {
  const rowsOf = (array: F32, width: number): F32[] =>
    Array.from({ length: array.length / width }, (_, row) => array.subarray(row * width, (row + 1) * width))
  const examined: Examined = {
    model: modelOf(site.input),
    *forward(_, { state }, output): Task<Bound> {
      const [observations, scores] = [rowsOf(state as F32, widthOf(environment)), rowsOf(output, environment.actions)]
      return {
        async run() {
          for (let row = 0; row < scores.length; row++) table.score(observations[row], scores[row])
        },
      }
    },
  }
  return Exam.open(site, environment, examined, () => table.toState())
}

/** The steps of each worker in a round: at most `most`, and fewer if they would skip an evaluation or pass the end of the run. */
export function roundLength({ input, worldSize, maxSteps }: Site, taken: number, most: number): number {
  return Math.min(most, Math.ceil(Math.min(agentInput(input).evaluateEvery, maxSteps - taken) / worldSize))
}

/** ε by the steps of all workers. It falls linearly from 1 to `epsilon` during the fraction `exploration` of the run. */
export function epsilonSchedule({ options, maxSteps }: Site<unknown, { epsilon: number; exploration: number }>): (taken: number) => number {
  const explorationSteps = Math.max(1, options.exploration * maxSteps)
  return linearEpsilon({ firstEpsilon: 1, lastEpsilon: options.epsilon, explorationSteps, randomSteps: 0 })
}

/** Rank 0 calls `exam.goesOn`, and all workers return its result. */
export function* allGoOn({ rank, sumOf }: Site, exam: Exam, taken: number): Task<boolean> {
  return (yield* sumOf(rank === 0 && (yield* exam.goesOn(taken)) ? 1 : 0)) > 0
}
