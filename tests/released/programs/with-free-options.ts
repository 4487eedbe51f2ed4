/** A custom system for networks, written for 0.3.0. It has a broker, to which it never connects, and an option that was added later. */
import { defineRoleSystem, layOutLearning, learningIn, LocalTraining, option, type OptionSpecs } from 'tutti/systems'
import { upTo } from '../../../src/base/up-to.ts'

/** The system with further options, as a later version of this file would have them. */
export const withOptions = (added: OptionSpecs) =>
  defineRoleSystem({
    id: 'with-free-options',
    module: import.meta.url,
    learns: 'network',
    options: {
      ...added,
      broker: option.broker({ doc: 'unused' }),
      epochs: option.integer({ default: 1, min: 1, doc: 'epochs per step' }),
    },
    metric: { name: 'loss', better: 'lower' },
    rows: 'all',
    replicated: true,
    resumesAfterEnd: true,
    layOut: ({ input }, allocate) => layOutLearning(learningIn(input), allocate),
    roles: {
      *site(site) {
        const training = new LocalTraining(site, site.memory, learningIn(site.input))
        const { network } = training
        if (site.resumed) network.state = site.resumed
        for (let step = site.firstStep; step < site.maxSteps; step++) {
          const passes = { epochs: site.options.epochs, learningRate: 0.1, rng: site.sharedRng(0, step) }
          const loss = yield* training.learn(Int32Array.from(upTo(site.rows)), passes)
          if (!(yield* site.step(loss, () => network.state))) break
        }
        return { state: network.state }
      },
    },
  })

export default withOptions({})
