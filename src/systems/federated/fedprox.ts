import { defineRoleSystem } from '../define.ts'
import { federatedOptions } from './parts/federated-options.ts'
import { federatedRounds } from './parts/rounds.ts'

/**
 * Use this system for federated learning if the clients differ much, in their rows or in their speed.
 *
 *   server:   w ← w_0;  each round:  S ← a random set of max(C·K, 1) clients
 *                                    w_k ← an inexact minimum of  F_k(w_k) + μ/2·‖w_k − w‖²,  k ∈ S     in parallel
 *                                    w ← Σ n_k·w_k / Σ n_k
 *   client k: for each of its epochs, for each batch b:  w_k ← w_k − η (∇ℓ(w_k; b) + μ(w_k − w))
 *
 * A straggler finishes only 1 to E epochs, and its partial work counts. With μ = 0 and no stragglers, this is `fl-fedavg`, bit for bit.
 * The options `secure` and `epsilon` add secure aggregation and differential privacy.
 */
export const fedprox = defineRoleSystem({
  ...federatedRounds,
  id: 'fl-fedprox',
  title: 'FedProx',
  module: import.meta.url,
  summary: 'Federated averaging with a proximal term that keeps clients near the global model. Slow clients send their partial work.',
  reference: {
    authors: 'Li, Sahu, Zaheer, Sanjabi, Talwalkar, Smith',
    title: 'Federated Optimization in Heterogeneous Networks',
    venue: 'MLSys',
    year: 2020,
    place: 'Algorithm 2',
    url: 'https://arxiv.org/abs/1812.06127',
  },
  isFromAbstract: true,
  reveals: 'sums',
  rung: 'bit',
  repeats: 'yes, except with `noise` or `epsilon`',
  bytesPerStep: 'the server sends m·n for the m = max(C·K, 1) clients of a round; the other workers together send as much',
  workloads: ['softmax/synthetic-devices', 'mlp/mnist'],
  options: federatedOptions({ mu: 1 }),
  deviations: [
    'Clients are drawn uniformly and weighted by their rows, as in the experiments of the paper. Its algorithm draws them by their rows.',
    'Stragglers are simulated, as in the paper. The server does not set a deadline.',
  ],
  tuning: 'Raise `mu` if the loss oscillates, and lower it if the loss falls slowly. The paper tries 0.001, 0.01, 0.1 and 1.',
})
