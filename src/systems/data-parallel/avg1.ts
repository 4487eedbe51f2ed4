import { applyUpdate, averageParameters, computeGradients } from '../../engine/program/parts.ts'
import { every } from '../../engine/program/program.ts'
import { defineSystem } from '../define.ts'
import { allReduceOption, chooseAllReduce } from './parts/all-reduce-option.ts'
import { localProgram, ownReplicas } from './parts/local-program.ts'

/**
 * Use this system if communication is very expensive and the model is convex, or needs only short training.
 *
 * All workers start from the same parameters.
 */
export const avg1 = defineSystem({
  ...ownReplicas,
  id: 'avg1',
  title: 'One-shot parameter averaging',
  summary: 'Workers train separately on their rows, and average their parameters once, at the end.',
  reference: {
    authors: 'Zinkevich, Weimer, Smola, Li',
    title: 'Parallelized Stochastic Gradient Descent',
    venue: 'NIPS',
    year: 2010,
    place: 'Algorithm 3',
  },
  maxStaleness: 'the whole run',
  bytesPerStep: '2n(p−1)/p once',
  formulas: { bytesPerStep: () => 0 },
  recovery: { state: 'survivors' },
  deviations: [
    'The learning curve shows the score of the current average. The communication for it is counted under “evaluate”.',
    'The paper treats convex problems. With a network, averaging works only because all workers start from the same parameters.',
  ],
  tuning: 'If the average scores worse than the replicas, they have drifted apart. Use `local` in that case.',
  options: { allReduce: allReduceOption },
  build: (context, { allReduce }) =>
    localProgram(
      context,
      { finish: averageParameters(chooseAllReduce(allReduce, context.reproducible)) },
      ...computeGradients(),
      ...applyUpdate(),
      // Workers must stop at the same step, so they check for a stop request at every evaluation.
      every(context.evaluateEvery, { do: 'agree', by: 'exchange' }),
    ),
})
