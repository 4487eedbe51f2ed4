import { agentInput, environmentOf, learnsByActing, modelOf } from './parts/agent.ts'
import { tableAgent } from './parts/agent-form.ts'
import { QTable } from './parts/learning/q-table.ts'
import { TableActor } from './parts/acting/table-actor.ts'
import { TableModel } from './parts/learning/table-model.ts'
import { updateSeconds } from './parts/learning/table-rounds.ts'
import { u } from '../../base/rng.ts'
import type { Outcome, Site, Task } from '../../engine/roles/role.ts'
import { defineMessages } from '../../engine/roles/typed-messages.ts'
import { defineRoleSystem, option, type OptionValues } from '../define.ts'
import { stepMs } from './parts/step-ms.ts'

const messages = defineMessages({
  task: { step: 'int32', values: 'float32[]', known: 'int32[]', reward: 'float32[]', next: 'int32[]', triedAt: 'int32[]' },
  planned: { values: 'float32[]' },
  end: {},
})

const options = {
  planning: option.integer({ default: 20, min: 0, doc: 'n, simulated steps per real step and predictor; 0: plain Q-learning' }),
  exchangeEvery: option.integer({ default: 20, min: 1, doc: 'e, real steps between two exchanges with the predictors' }),
  synchronous: option.boolean({ default: true, doc: 'the real system waits for the predictors, so every run gives the same result' }),
  kappa: option.number({ default: 0, min: 0, doc: 'κ, bonus for actions that have not been tried for a long time; above 0: Dyna-Q+' }),
  learningRate: option.number({ default: 0.1, min: 0, max: 1, doc: 'α, learning rate' }),
  gamma: option.number({ default: 0.95, min: 0, max: 1, doc: 'γ, discount factor' }),
  epsilon: option.number({ default: 0.1, min: 0, max: 1, doc: 'ε, probability of a random action' }),
  episodes: option.integer({ default: 100, min: 1, doc: 'episodes per evaluation; 1 is enough if the environment is not random' }),
  stepMs,
}

type Worker = Site<unknown, OptionValues<typeof options>>

/** The random stream of the actions. A predictor adds its rank to get the stream of its simulated steps. */
const actionStream = 2 ** 30

/**
 * Use this system if real steps are slow or expensive, and the environment has few enough states for a table.
 *
 * The paper describes a real and an artificial system that run side by side, but gives no algorithm. This is our reading of it, with the
 * parts of Dyna-Q and Dyna-Q+ (Sutton 1990). Rank 0 is the real system, and the other workers are predictors, which form the artificial one.
 *
 *   real system, each step:   a = ε-greedy(Q(s, ·));  act, and observe r and s′
 *                             Q(s, a) += α·(r + γ·max Q(s′, ·) − Q(s, a))
 *                             W(s, a) = (r, s′)                                  description: the memory W is the model
 *     every e steps:          send Q and W to each idle predictor
 *                             take over the values that predictors have changed  prescription: they decide the next actions
 *
 *   predictor, n·e times:     draw (s, a) from W, and update Q(s, a) as above    prediction
 *                             with r + κ·√(real steps since the last try)
 *
 * Without predictors, the real system takes the simulated steps itself. With e = 1, that is Dyna-Q.
 */
export const parLearn = defineRoleSystem({
  ...learnsByActing,
  id: 'par-learn',
  title: 'Parallel learning with a real and an artificial system',
  module: import.meta.url,
  summary: 'One worker acts in the real environment and remembers what happened. The others learn from a simulation of that memory.',
  reference: {
    authors: 'Li, Lin, Zheng, Wang',
    title: 'Parallel learning: a perspective and a framework',
    venue: 'IEEE/CAA Journal of Automatica Sinica 4(3)',
    year: 2017,
  },
  isFromAbstract: true,
  repeats: 'yes, unless you turn off `synchronous`',
  maxStaleness: '0 with `synchronous`; otherwise the real steps during one task of a predictor',
  evaluates: 'the table of the real system, by the mean return of new episodes with greedy actions',
  bytesPerStep: '(5n + 20) to each idle predictor and n back, every `exchangeEvery` steps; n is the size of the table',
  faultOutcome: 3,
  workloads: ['rl/maze', 'rl/blocking-maze'],
  deviations: [
    'The values and the model are tables, so observations must be one-hot. The authors also have networks and other models in mind.',
    'The two systems run asynchronously in the paper. Here they do so only if you turn off `synchronous`.',
    'The model keeps only the last outcome of each action, so it is biased if the environment is random.',
    'If several predictors change the same value, the last reply counts.',
  ],
  tuning:
    'If real steps are slow, raise `planning`, and turn off `synchronous` so that they overlap with the simulation; fast real steps would outrun it. ' +
    'Raise `exchangeEvery` if the table is large, or the report shows that the workers mostly communicate. ' +
    'If the environment changes over time, set `kappa` to about 0.001 of a reward, and `learningRate` to 1.',
  options,
  learns: 'action-table',
  agent: { ...tableAgent, episodesOption: 'episodes' },
  mayLose: true,
  // This rejects a call of `fit` before the workers start.
  layOut: ({ input }) => void modelOf(input),
  // `train` requires a worker for each role, but the predictors are optional.
  roles: { worker: (site) => (site.rank === 0 ? real(site) : predictor(site)) },
})

const predictorRanks = ({ ranksOf }: Worker): readonly number[] => ranksOf('worker').slice(1)

function* real(site: Worker): Task<Outcome> {
  const { options, seed, resumed, firstStep, maxSteps } = site
  const { learningRate: alpha, gamma, epsilon, kappa } = options
  const environment = yield* environmentOf(site.input)
  const table = new QTable(environment)
  const model = new TableModel(table.values.length)
  const actor = new TableActor(environment, site.rng(1, firstStep))
  if (resumed) for (const part of [table, model, actor]) part.restore(resumed)
  const state = () => ({ ...table.toState(), ...model.toState(), ...actor.toState() })
  const predictors = new Predictors(site, table, model)

  for (let step = firstStep + 1; step <= maxSteps; step++) {
    const s = actor.state
    const action = table.choose(s, epsilon, u(seed, actionStream, step, 0))
    const pair = s * table.actions + action
    const reward = actor.act(action)
    table.learn(pair, reward, actor.next, alpha, gamma)
    model.remember(pair, reward, actor.next, step)
    if (kappa > 0) model.assumeUntried(s, table.actions)
    site.advance(options.stepMs / 1000 + updateSeconds)
    if (options.planning > 0 && step % options.exchangeEvery === 0) yield* predictors.exchange(step)

    if (step % agentInput(site.input).evaluateEvery > 0 && step < maxSteps && !site.stopRequested()) continue
    const mean = actor.evaluate(table, options.episodes, site.rng(2, step))
    site.report(step, mean, { split: 'test', metric: mean })
    if (!(yield* site.save(state))) break
  }
  for (const rank of predictorRanks(site)) yield* messages.on(site).send(rank, 'end')
  return { state: state() }
}

function* predictor(site: Worker): Task<undefined> {
  const { send, receive } = messages.on(site)
  const table = new QTable(yield* environmentOf(site.input))
  const model = new TableModel(table.values.length)
  // On `virtual`, the first stated cost includes the start-up, which must not delay the first task.
  site.advance(0)
  for (let task = yield* receive(['task', 'end'], 0); task.kind === 'task'; task = yield* receive(['task', 'end'], 0)) {
    table.values.set(task.values)
    model.set(task)
    simulate(site, table, model, task.step)
    yield* send(0, 'planned', table)
  }
}

/** Takes the n·e simulated steps of one task. */
function simulate({ options, seed, rank, advance }: Worker, table: QTable, model: TableModel, step: number): void {
  const { learningRate: alpha, gamma, kappa, planning, exchangeEvery } = options
  const updates = planning * exchangeEvery
  // Without predictors, rank 0 draws the same numbers as rank 1 would.
  model.plan(table, { alpha, gamma, kappa, updates, step, seed, stream: actionStream + Math.max(1, rank) })
  advance(updates * updateSeconds)
}

/** The predictors, as the real system sees them. */
class Predictors {
  readonly #site: Worker
  readonly #table: QTable
  readonly #model: TableModel
  readonly #messages: ReturnType<typeof messages.on>
  /** For each predictor that is not lost, the values in its last task. */
  readonly #sent: Map<number, Float32Array>
  readonly #busy = new Set<number>()

  constructor(site: Worker, table: QTable, model: TableModel) {
    this.#site = site
    this.#table = table
    this.#model = model
    this.#messages = messages.on(site)
    this.#sent = new Map(predictorRanks(site).map((rank) => [rank, table.values.slice()]))
  }

  /** Takes over the replies that have arrived, and gives each idle predictor a task. With `synchronous`, it then waits for all replies. */
  *exchange(step: number): Task {
    const { send, poll, receive } = this.#messages
    const { values } = this.#table
    const kinds = ['planned', 'lost'] as const
    for (let reply = yield* poll(kinds); reply; reply = yield* poll(kinds)) this.#take(reply)
    if (this.#sent.size === 0) return simulate(this.#site, this.#table, this.#model, step)
    for (const [rank, sent] of this.#sent) {
      if (this.#busy.has(rank)) continue
      this.#busy.add(rank)
      sent.set(values)
      yield* send(rank, 'task', { step, values, ...this.#model.outcomes })
    }
    if (!this.#site.options.synchronous) return
    // The fixed order makes the result repeatable.
    for (const rank of this.#busy) this.#take(yield* receive(kinds, rank))
  }

  #take({ from, values: planned }: { readonly from: number; readonly values?: Float32Array }): void {
    const { values } = this.#table
    const sent = this.#sent.get(from) as Float32Array
    this.#busy.delete(from)
    if (planned === undefined) this.#sent.delete(from)
    else for (let pair = 0; pair < values.length; pair++) if (planned[pair] !== sent[pair]) values[pair] = planned[pair]
  }
}
