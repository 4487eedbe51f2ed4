import { ActorLines, type Experience, LearnerLine } from './parts/acting/exchange.ts'
import { environmentOf, learnsByActing, modelOf, networkOf } from './parts/agent.ts'
import { Exam } from './parts/exam.ts'
import { OnPolicyWorker, onPolicyAgent } from './parts/learning/on-policy-worker.ts'
import { Tally } from './parts/learning/tally.ts'
import { learned } from '../../engine/roles/learned.ts'
import { layOutNetwork, type NetworkMemory } from '../../engine/roles/network.ts'
import { defineRoleSystem, option } from '../define.ts'
import { addTo } from '../shared/vectors.ts'
import { ppoDefaults, ppoOptimizer, ppoOptions, rateAt } from './parts/ppo-options.ts'

/** A worker sends a tally and a gradient. An empty message asks for the tally of the run, and the reply contains only that. */
const tallyBytes = 8 * Tally.size
const tallyIn = ({ buffer, byteOffset }: Uint8Array) => new Float64Array(buffer, byteOffset, Tally.size)
const gradientIn = ({ buffer, byteOffset, length }: Uint8Array) =>
  new Float32Array(buffer, byteOffset + tallyBytes, (length - tallyBytes) / 4)
const endsUnroll = ({ bytes }: Experience): boolean => tallyIn(bytes).some((sum) => sum !== 0)
const question = new Uint8Array(0)

/**
 * Use this system for PPO with workers that may be slow or fail. If they are equally fast and reliable, `rl-ppo` needs no chief.
 *
 *   worker   worker.act                take T steps in E environments with π_old = π_θ
 *            line.ask                  get the scale of the rewards of all workers
 *            worker.estimate           compute the advantages A
 *            K · M times, but only until KL(π_old ‖ π_θ) exceeds 4 · klTarget
 *              learner.differentiate   g = ∇L, where L has −q A + λ KL + ξ max(0, KL − 2 · klTarget)² with q = π_θ/π_old
 *              line.tell               send g, and receive the next θ
 *            learner.adaptPenalty      double or halve λ
 *   chief    exam.goesOn               evaluate the policy, and decide when to stop
 *            workers.receive           wait for the gradients of W, of W − D, or of one worker, depending on `mode`
 *            network.update            θ ← Adam(θ, their mean)
 *            workers.answer            send θ to these workers
 *
 * In the mode `synchronous`, a worker that ends its updates early rests until all have. Otherwise they would act one after another.
 * In the mode `partial`, the chief drops a gradient of older parameters, and sends θ at once.
 * A lost worker is replaced, and only the mode `synchronous` waits for that. New workers and resumed runs start new episodes, with λ = 1.
 */
export const dppo = defineRoleSystem({
  ...learnsByActing,
  id: 'rl-dppo',
  title: 'Distributed proximal policy optimisation (DPPO)',
  module: import.meta.url,
  summary: 'Workers act and send gradients to a chief, which averages those of all, most or one of them for each update.',
  reference: {
    authors: 'Heess, TB, Sriram et al.',
    title: 'Emergence of locomotion behaviours in rich environments',
    venue: 'arXiv',
    year: 2017,
    place: 'Algorithms 2 and 3',
    url: 'https://arxiv.org/abs/1707.02286',
  },
  repeats: 'yes, except in the modes `partial` and `asynchronous`',
  maxStaleness: '0; in the mode asynchronous, the updates of the other workers during one unroll',
  evaluates: 'the network of the chief, by the mean return of new episodes with greedy actions',
  bytesPerStep:
    'a worker sends n + 48 and receives n + 8 for each of the up to K·M gradients of an unroll, and 8 and 48 more per unroll with `normaliseRewards`',
  faultOutcome: 3,
  workloads: ['rl/cart-pole'],
  deviations: [
    'One gradient covers the policy and the value. The paper makes separate updates for them.',
    'The advantages are generalised estimates over the whole unroll, and observations are not normalised. The paper uses K-step returns, and normalises observations.',
    'λ changes by the rule of the PPO paper. That rule, ξ and the other defaults are our choice.',
    'A worker still sends the gradient with which it finds the KL divergence too large, because that gradient reduces it.',
  ],
  tuning:
    'Use the mode `partial` if some workers are much slower than others. Raise `klTarget` to learn more from each unroll, and lower it if the return falls after it has risen.',
  options: {
    mode: option.choice(['synchronous', 'partial', 'asynchronous'], {
      default: 'synchronous',
      doc: 'an update averages the gradients of all W workers, of the first W − D, or applies each gradient when it arrives',
    }),
    drop: option.integer({ default: 1, min: 0, doc: 'D, workers that the mode partial does not wait for; it always waits for one' }),
    ...ppoOptions,
    objective: { ...ppoOptions.objective, default: 'penalty' },
    excessCost: option.number({ default: 1000, min: 0, doc: 'ξ, weight of the squared KL divergence beyond twice its target' }),
  },
  learns: 'policy',
  agent: { ...onPolicyAgent, defaults: ppoDefaults },
  outboxBytes: 2 ** 21,
  layOut({ options, input }, allocate): NetworkMemory {
    return layOutNetwork(modelOf(input), ppoOptimizer(options), allocate)
  },
  roleOf: (rank) => (rank === 0 ? 'chief' : 'worker'),
  replaces: ['worker'],
  roles: {
    *chief(site) {
      const { options, memory, kernels, maxSteps } = site
      const { mode, drop, clip } = options
      const [optimizer, limits] = [ppoOptimizer(options), { gradClipNorm: clip }]
      const network = networkOf(site, memory)
      const total = new Tally()
      total.restore(site.resumed)
      const state = () => ({ ...learned(network), ...total.toState() })
      const exam = yield* Exam.open(site, yield* environmentOf(site.input), network, state)
      const ranks = site.ranksOf('worker')
      const workers = new ActorLines(site, network, ranks)
      const needed = { synchronous: ranks.length, partial: Math.max(1, ranks.length - drop), asynchronous: 1 }[mode]
      const { gradients } = memory
      /** The last message of each resting worker, by rank. */
      const resting = new Map<number, Experience>()
      while (yield* exam.goesOn(total.steps)) {
        const accepted: Experience[] = []
        while (accepted.length + resting.size < needed) {
          const message = yield* workers.receive()
          // A resting worker may have been replaced.
          resting.delete(message.from)
          if (message.bytes.length === 0) yield* workers.reply(message, new Uint8Array(total.sums.buffer))
          else if (message.version === network.updates || mode === 'asynchronous') accepted.push(message)
          else {
            total.add(tallyIn(message.bytes), exam)
            yield* workers.answer(message)
          }
        }
        const learningRate = rateAt(options, total.steps, maxSteps)
        gradients.fill(0)
        // The sums do not depend on the order of arrival, so a synchronous run repeats exactly.
        for (const { bytes, version } of accepted.sort((a, b) => a.from - b.from)) {
          addTo(gradients, gradientIn(bytes))
          total.add(tallyIn(bytes), exam)
          exam.noteLag(network.updates - version)
        }
        kernels.scale(1 / accepted.length, gradients)
        network.update(optimizer, learningRate, limits)
        for (const message of accepted) {
          if (mode === 'synchronous' && endsUnroll(message)) resting.set(message.from, message)
          else yield* workers.answer(message)
        }
        if (resting.size < ranks.length) continue
        for (const message of resting.values()) yield* workers.answer(message)
        resting.clear()
      }
      yield* workers.dismiss()
      return { state: state() }
    },

    *worker(site) {
      const { rank, options, memory } = site
      const { objective, klTarget, normaliseRewards } = options
      const network = networkOf(site, memory)
      const index = rank - 1 + site.life * site.worldSize
      const worker = yield* OnPolicyWorker.open(site, yield* environmentOf(site.input), network, options, index)
      const line = yield* LearnerLine.open(site, network, { to: 0 })
      const { learner, tally, total } = worker
      const message = new Uint8Array(tallyBytes + memory.gradients.byteLength)
      const [sentTally, sentGradient] = [tallyIn(message), gradientIn(message)]
      for (;;) {
        yield* worker.act()
        if (normaliseRewards) {
          const reply = yield* line.ask(question)
          if (reply === undefined) return
          total.sums.set(tallyIn(reply))
          total.add(tally.sums)
        }
        worker.estimate()
        sentTally.fill(0)
        for (let update = 0, isLast = false; !isLast; update++) {
          yield* learner.differentiate(update)
          isLast = update === learner.updates - 1 || (objective === 'penalty' && learner.divergence > 4 * klTarget)
          // The steps count with their last gradient, so that the run does not end before the chief has learned from them.
          if (isLast) sentTally.set(tally.sums)
          sentGradient.set(memory.gradients)
          if (!(yield* line.tell(message))) return
        }
        learner.adaptPenalty()
      }
    },
  },
})
