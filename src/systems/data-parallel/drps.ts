import { dealTables, denseBucket } from '../../train/sharding/deal-tables.ts'
import { onDisk } from '../../train/sharding/tables-on-disk.ts'
import { applyUpdate, ownAllReduce, sumGradients, trainingProgram } from '../../train/program/parts.ts'
import { defineSystem, option } from '../define.ts'

/**
 * DRPS: the rows of embedding tables lie in blocks on the disks of their owners, with the state of the optimiser. An owner keeps a cache of
 * blocks.
 *
 *   layout:     a pass over batches;   rows that come together go into the same blocks
 *   table E:    rows of batch i from their owners, who read their blocks;   their gradients back;   owners update, and write blocks that leave the cache
 *   dense w:    g ← Σᵢ gᵢ;   w ← opt(w, g)                                    on every rank
 */
export const drps = defineSystem({
  id: 'drps',
  title: 'Disk-resident parameter server',
  family: 'data-parallel',
  summary: 'Embedding tables lie on the disks of the ranks, which keep the blocks in memory that were used last.',
  reference: {
    authors: 'Song, Gu, Wang, Yu',
    title: 'DRPS: efficient disk-resident parameter servers for distributed machine learning',
    venue: 'Frontiers of Computer Science',
    year: 2022,
    place: '16(4)',
    url: 'https://doi.org/10.1007/s11704-021-0445-2',
  },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: '1e-5',
  maxStaleness: '0',
  evaluates: 'the common parameters',
  bytesPerStep: '2n(p−1)/p of the dense part, and the rows of the batch there and back',
  faultOutcome: 2,
  workloads: ['mf-sgd/movielens', 'ctr-dnn/ctr', 'mlp/waveform'],
  deviations: [
    'Only the synchronous form: no bounded staleness, and no server that chooses which waiting worker comes next (WSP).',
    'Who owns a row follows from its number, so the layout has one aim, few blocks for a batch; the paper’s also weighs messages and load.',
    'Blocks are read when a batch needs them, not ahead.',
    'Blocks have no journal: a run that breaks off goes on from its last checkpoint.',
    'Scores, checkpoints and the result put tables together in memory, as every system does.',
  ],
  tuning:
    '`blockReads` of ranks.json counts the blocks that steps have read. Raise `cache` while it falls; smaller blocks hold fewer rows that nobody asked for, but a disk reads 4096 bytes or more at once. The layout spares the more, the fewer rows most batches read: much with ratings, less with clicks. Files lie in the system’s folder for temporary files, without a name: `TMPDIR` puts them on another disk, which matters where that folder is in memory.',
  options: {
    cache: option.number({
      default: 0.25,
      min: 0,
      max: 1,
      doc: 'C, share of its blocks that a rank keeps in memory; one of each table at least',
    }),
    blockBytes: option.integer({ default: 4096, min: 4, doc: 'size of a block, one row at least' }),
    layout: option.choice(['together', 'hash'], { default: 'together', doc: 'rows that batches read together in the same blocks, or any' }),
    batches: option.integer({ default: 256, min: 0, doc: 'batches that the layout looks at before the first step' }),
  },
  build(context, options) {
    // Nothing of a table that stays as it is would have to be written back.
    const dealt = dealTables({ ...context, tables: context.tables?.filter((name) => context.backwardOrder.includes(name)) ?? [] })
    const { step, ...spread } = dealt
    return trainingProgram(
      context,
      { evaluates: 'replica', learns: 'serial', ...spread, ...onDisk(context, dealt, options) },
      { do: 'batch' },
      ...step,
      ...sumGradients(ownAllReduce(context.reproducible), denseBucket),
      ...applyUpdate(),
    )
  },
})
