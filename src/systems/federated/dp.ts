import { defineRoleSystem } from '../define.ts'
import { federatedOptions } from './parts/federated-options.ts'
import { federatedRounds } from './parts/rounds.ts'

/**
 * Use this system for federated learning if the model must not reveal whether a client took part. It needs many clients.
 *
 *   each round:   each client takes part with probability C
 *                 Δ_k ← ClientUpdate(k, w) − w;   Δ_k ← Δ_k·min(1, S / ‖Δ_k‖)          in parallel
 *                 w ← w + (Σ Δ_k + N(0, z²S²)) / (C·K)
 *   at the end:   ε ← the accountant's bound for C, z, δ and the number of rounds
 *
 * If you set `epsilon`, tutti chooses the lowest z that meets it. The clients and the noise come from a cryptographic generator, and
 * from the seed only in a reproducible run. The options `mu` and `secure` add the proximal term and secure aggregation.
 */
export const dp = defineRoleSystem({
  ...federatedRounds,
  id: 'fl-dp',
  title: 'Federated averaging with differential privacy',
  module: import.meta.url,
  summary: 'Clients clip their updates, the server adds Gaussian noise to the sum, and an accountant reports the privacy that was spent.',
  reference: {
    authors: 'McMahan, Ramage, Talwar, Zhang',
    title: 'Learning Differentially Private Recurrent Language Models',
    venue: 'ICLR',
    year: 2018,
    place: 'Algorithm 1',
    url: 'https://arxiv.org/abs/1710.06963',
  },
  rung: 'statistical',
  repeats: 'not without `reproducible`, because the noise and the choice of clients are secret',
  bytesPerStep: 'the server sends m·n for the m clients of a round, C·K on average; the other workers together send as much',
  workloads: ['softmax/waveform-users'],
  options: federatedOptions({ noise: 1 }),
  isPrivate: (given) => federatedRounds.isPrivate({ noise: 1, ...given }),
  deviations: [
    'All clients have the same weight, and the sum is divided by its expected number of clients (the estimator with a fixed denominator).',
    'A client clips its update once, after its last batch. The paper clips after every batch.',
    'The accountant uses Rényi differential privacy with the conversion of Opacus, which is tighter than the moments accountant.',
    'The loss of the clients is not reported, because it has no noise.',
  ],
  tuning:
    'Set `epsilon`, and then try values of `clip`: a high one adds more noise, and a low one slows learning. More clients in a round lower the effect of the noise.',
})
