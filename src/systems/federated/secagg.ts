import { defineRoleSystem } from '../define.ts'
import { federatedOptions } from './parts/federated-options.ts'
import { federatedRounds } from './parts/rounds.ts'

/**
 * Use this system to study federated learning in which the messages to the server reveal no update of a single client.
 *
 *   each round:   the m clients train as in `fl-fedavg`, and round their weighted updates to vectors x_u of integers
 *     keys          u sends two signed public keys, c_u and s_u
 *     shares        u splits a seed b_u and its private s_u into shares with threshold t, and encrypts one for each other client
 *     masked        u sends  y_u = x_u + PRG(b_u) + Σ_{v>u} PRG(s_u, s_v) − Σ_{v<u} PRG(s_u, s_v)   mod 2³²
 *     consistency   u signs the server's list of the clients whose y_u has arrived
 *     unmasking     if t clients have signed the same list, u reveals its share of b_v for each v on it, and of s_v for the others
 *     server        removes the remaining masks from Σ y_u, and adds the mean to the model
 *
 * Clients may drop out in any stage, as long as t are left. Keys and masks never come from the seed of the run, and they do not change
 * its result. The options `mu` and `epsilon` add the proximal term and differential privacy.
 */
export const secagg = defineRoleSystem({
  ...federatedRounds,
  id: 'fl-secagg',
  title: 'Secure aggregation',
  module: import.meta.url,
  summary: 'Clients mask their updates, so that the server learns only their sum, even if some clients drop out.',
  reference: {
    authors: 'Bonawitz, Ivanov, Kreuter, Marcedone, McMahan, Patel, Ramage, Segal, Seth',
    title: 'Practical Secure Aggregation for Privacy-Preserving Machine Learning',
    venue: 'ACM CCS',
    year: 2017,
    place: 'Figure 4',
    url: 'https://eprint.iacr.org/2017/281',
  },
  reveals: 'sums',
  rung: 'bit',
  repeats: 'yes, except with `noise` or `epsilon`',
  bytesPerStep:
    'all workers together send m(n + 420m + 116) for the m clients of a round, and n + 20m + 100 for each worker that runs clients',
  workloads: ['mlp/waveform-clients', 'mlp/mnist'],
  options: federatedOptions({ secure: true }),
  deviations: [
    'Each worker signs for the clients that it runs. The workers send each other their public keys, in place of a trusted third party.',
    'Worker 0 runs the server and some clients in separate threads. These clients send the same masked messages as all others.',
    'Key agreement uses X25519 instead of P-256, and the sum is always modulo 2³².',
    'If lost workers leave fewer than t clients, the other workers repeat the round with new keys.',
  ],
  tuning:
    'Time and bytes grow with the square of the clients in a round, so lower `share` if there are many. A lower `threshold` tolerates more dropouts, but fewer clients that collude with the server.',
})
