/**
 * A custom system in one file: sparse gradients with error feedback (Aji and Heafield 2017; Stich et al. 2018). Each worker sends only its
 * largest gradients, and adds the others to its next gradient.
 *
 *   aᵢ = gᵢ + eᵢ;   sᵢ = the largest k of aᵢ;   eᵢ ← aᵢ − sᵢ;   w ← w − η Σᵢ sᵢ
 *
 * Run it with `tutti run --system ./examples/my-top-k.ts --workload mlp/waveform --workers 2 --set share=0.05`.
 */
import { applyUpdate, computeGradients, defineSystem, option, sumCodes, trainingProgram } from 'tutti/systems'

export default defineSystem({
  id: 'top-k',
  title: 'Top-k gradients with error feedback (after Stich et al. 2018)',
  options: { share: option.number({ default: 0.05, min: 0.0001, max: 1, doc: 'k/n, fraction of the gradients to send' }) },
  build: (context, { share }) =>
    trainingProgram(
      context,
      // `error` is an array of the Program, so checkpoints store it for every worker.
      { evaluates: 'replica', arrays: { error: {} } },
      ...computeGradients(),
      ...sumCodes({ kind: 'top-k', share, error: 'error' }),
      ...applyUpdate(),
    ),
})
