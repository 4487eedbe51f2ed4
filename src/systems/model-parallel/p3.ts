import { sharedLayersProgram } from '../../train/sharding/tensor-parallel.ts'
import { defineSystem } from '../define.ts'

/**
 * What is known of the nodes of a graph is most of what learning from some neighbours at a time would have to send. So it never travels: each rank has some columns of it, for all
 * nodes, and its part of the first layer.
 *
 *   hᵢ = Agg(X[:, colsᵢ])·W₁[colsᵢ]        rank i: its columns, for the rows of all
 *   h  = Σᵢ hᵢ                             each rank gets its rows
 *   ŷ  = f(h);   ∂h                        rank i: its rows; then all get ∂h, of which ∂W₁[colsᵢ] follows
 *   w of f: g ← Σᵢ gᵢ
 */
export const p3 = defineSystem({
  id: 'p3',
  title: 'Features by column, then rows (P3)',
  family: 'model-parallel',
  summary: 'Ranks share tables and the first layer by their columns; what follows is data-parallel.',
  reference: {
    authors: 'Gandhi, Iyer',
    title: 'P3: Distributed Deep Graph Learning at Scale',
    venue: 'OSDI',
    year: 2021,
    url: 'https://www.usenix.org/conference/osdi21/presentation/gandhi',
  },
  fabrics: ['virtual', 'threads', 'mpi'],
  rung: '1e-5',
  maxStaleness: '0',
  evaluates: 'the whole model, of which ranks gather a few layers at a time',
  bytesPerStep: '2n(p−1)/p for n bytes of what follows the first layer, and a(p−1)/p there and back for a bytes that it hands on',
  formulas: { maxStaleness: () => 0 },
  faultOutcome: 2,
  workloads: ['sampled-gcn/cora-drawn'],
  networks: 'networks with embeddings',
  deviations: [
    'Neighbours are drawn once, ten times for each paper, not anew for each batch; every rank reads them for all rows, where the paper sends them.',
    'Batches do not overlap, and nothing is cached.',
  ],
  tuning: 'Take it where much is known of each node and the first layer is small: what travels grows with its units, not with the columns.',
  build: (context) => sharedLayersProgram(context, { tables: 'by columns' }),
})
