import { ConfigError } from '../../base/errors.ts'
import type { F32, I32 } from '../../base/memory/dtype.ts'
import { OneHotStates } from './parts/acting/one-hot-states.ts'
import { TablePlayers } from './parts/acting/table-players.ts'
import { environmentOf, learnsByActing, modelOf } from './parts/agent.ts'
import { tableAgent } from './parts/agent-form.ts'
import type { AnyEnvironmentSpec } from './parts/environment.ts'
import type { Exam } from './parts/exam.ts'
import { CountedTable } from './parts/learning/counted-table.ts'
import { terminal } from './parts/learning/q-table.ts'
import { allGoOn, epsilonSchedule, openTableExam, roundLength, tableOptions, updateSeconds } from './parts/learning/table-rounds.ts'
import type { Outcome, Site, Task } from '../../engine/roles/role.ts'
import { defineRoleSystem, option, type OptionValues } from '../define.ts'

const options = {
  table: option.choice(['averaged', 'shared'], {
    default: 'averaged',
    doc: 'averaged: each worker has its own table; shared: threads update one table without locks',
  }),
  target: option.choice(['q-learning', 'sarsa', 'expected-sarsa'], {
    default: 'q-learning',
    doc: 'the value of the next state: that of its best action, of the action taken there, or the mean over the ε-greedy actions',
  }),
  learningRate: option.number({ default: 1, min: 0, max: 1, doc: 'α, learning rate of the first update of a value' }),
  decay: option.number({ default: 0.6, min: 0, max: 1, doc: 'w; update n of a value has the learning rate α/nʷ' }),
  ...tableOptions,
}

type Worker = Site<unknown, OptionValues<typeof options>>

/** The memory of a shared table. */
interface Shared {
  /** Q and n. */
  readonly numbers: F32
  /** By the positions below. */
  readonly counters: I32
}
const [threads, rounds, hasEnded] = [0, 1, 2]

/**
 * Use this system if the environment has few enough states for a table, and its steps are cheap.
 *
 *   each step        table.choose    a = ε-greedy(Q(s, ·))
 *                    actor.step      act, and observe r and s′
 *                    table.update    Q(s, a) += α/nʷ · (r + γ·max Q(s′, ·) − Q(s, a)), in update n of this value
 *   every K steps    table.average   Q = Σ n_w·Q_w / Σ n_w, where worker w has made n_w updates of a value since the last average
 *                    allGoOn         rank 0 evaluates the table, and decides when to stop
 *
 * With a shared table, there is nothing to average. The paper has one learner; both parallel forms are our choice.
 */
export const qLearning = defineRoleSystem({
  ...learnsByActing,
  id: 'rl-q',
  title: 'Tabular Q-learning',
  module: import.meta.url,
  summary: 'Workers learn a table with the value of each action in each state. They average their tables, or share one.',
  reference: { authors: 'Watkins, Dayan', title: 'Q-learning', venue: 'Machine Learning 8', year: 1992 },
  repeats: 'yes, except with a shared table',
  maxStaleness: 'the (p − 1)·K updates of the other workers since the last average; 0 with a shared table',
  evaluates: 'the averaged or shared table, by the mean return of new episodes with greedy actions',
  bytesPerStep: 'an all-reduce of 2n every K steps, where n is the size of the table; 0 with a shared table',
  faultOutcome: 2,
  workloads: ['rl/frozen-lake', 'rl/cliff-walking', 'rl/taxi'],
  deviations: ['Observations must be one-hot.', 'A resumed run starts new episodes.'],
  tuning:
    'Lower `decay` if the environment is not random, and raise it if the return keeps changing. ' +
    'Lower `exploration` to get a good policy early in a long run. More workers help only if steps are slow.',
  options,
  agent: { ...tableAgent, evaluateEvery: 20_000 },
  layOutShared({ options, input }, allocate): Shared {
    const size = options.table === 'shared' ? modelOf(input).numParameters : 0
    return { numbers: allocate('float32', 2 * size, 'table'), counters: allocate('int32', 3, 'counters') }
  },
  layOut: ({ input }) => void modelOf(input),
  roles: { worker: (site) => (site.options.table === 'shared' ? shareTable(site) : averageTables(site)) },
})

function* averageTables(site: Worker): Task<Outcome> {
  const environment = yield* environmentOf(site.input)
  const table = new CountedTable(environment)
  table.restore(site.resumed)
  const exam = yield* openTableExam(site, environment, table)
  const learn = learnerOf(site, environment, table, exam)
  for (let taken = site.firstStep; yield* allGoOn(site, exam, taken);) {
    const steps = roundLength(site, taken, site.options.exchangeEvery)
    learn(taken, steps)
    yield* table.average(site)
    taken += steps * site.worldSize
  }
  return { state: table.toState() }
}

function* shareTable(site: Worker): Task<Outcome> {
  const { rank, worldSize, firstStep, maxSteps } = site
  const { numbers, counters } = site.shared.memory as Shared
  const environment = yield* environmentOf(site.input)
  const table = new CountedTable(environment, numbers)
  // Rank 0 evaluates and saves a copy, because the other workers keep learning meanwhile.
  const copy = new CountedTable(environment)
  if (rank === 0) table.restore(site.resumed)
  Atomics.add(counters, threads, 1)
  yield* site.sumOf(0) // Wait until all workers have counted themselves.
  if (counters[threads] < worldSize)
    throw new ConfigError('rl-q: processes cannot share a table — expected the fabric threads or virtual (or set table to averaged)')
  const exam = yield* openTableExam(site, environment, copy)
  const learn = learnerOf(site, environment, table, exam)
  const steps = roundLength(site, firstStep, site.options.exchangeEvery)
  while (Atomics.load(counters, hasEnded) === 0) {
    const taken = Math.min(maxSteps, firstStep + steps * Atomics.load(counters, rounds))
    if (rank === 0 && exam.isDue(taken)) {
      copy.numbers.set(table.numbers)
      if (!(yield* exam.goesOn(taken))) Atomics.store(counters, hasEnded, 1)
    } else if (taken < maxSteps) {
      learn(taken, steps)
      Atomics.add(counters, rounds, 1)
    } else if (rank !== 0) break
    yield Promise.resolve() // On `virtual`, the worker with the earliest clock continues.
  }
  return { state: copy.toState() }
}

/** Returns a function that takes `steps` steps, after `taken` steps of all workers. */
function learnerOf(site: Worker, environment: AnyEnvironmentSpec, table: CountedTable, exam: Exam): (taken: number, steps: number) => void {
  const { target, learningRate, decay, gamma } = site.options
  const epsilonAt = epsilonSchedule(site)
  const random = site.rng(1, site.firstStep)
  const actor = new TablePlayers(environment, new OneHotStates(environment), random, exam)
  /** SARSA has chosen the next action already; −1 otherwise. */
  let planned = -1
  return (taken, steps) => {
    for (let step = 0; step < steps; step++) {
      const epsilon = epsilonAt(taken + step * site.worldSize)
      const state = actor.states[0]
      const action = planned < 0 ? table.choose(state, epsilon, random.uniform()) : planned
      actor.actions[0] = action
      actor.step()
      const next = actor.next[0]
      planned = target === 'sarsa' && next !== terminal ? table.choose(next, epsilon, random.uniform()) : -1
      const later =
        planned < 0 ? table.expected(next, target === 'expected-sarsa' ? epsilon : 0) : table.values[next * table.actions + planned]
      table.update(state * table.actions + action, actor.rewards[0] + gamma * later, learningRate, decay)
      if (actor.hasEnded) planned = -1
    }
    site.advance(steps * (site.options.stepMs / 1000 + updateSeconds))
  }
}
