import { blockRange } from '../../base/block-range.ts'
import { smallBlocks } from '../../engine/rows/split-reader.ts'
import type { RowRange } from '../../data/rows/row-numbers.ts'
import { ConfigError } from '../../base/errors.ts'
import { bestJobs, idfOf, indexOf, joinPostings, postingsOf, similarities, weigh } from '../neighbours/parts/term-index.ts'
import { positiveEntries } from '../shared/positive-entries.ts'
import { requireMemory } from '../../base/memory/machine.ts'
import { mapReduce, type MapReduceMaster } from '../../engine/map-reduce/map-reduce.ts'
import { mapReduceJob } from '../../engine/map-reduce/job.ts'
import type { State } from '../../engine/roles/role.ts'
import { backups } from '../shared/backups-option.ts'
import { defineRoleSystem, option } from '../define.ts'

/**
 * Use this system to recommend texts by their content, such as jobs to applicants. It needs no ratings.
 *
 * A row is a profile, with the count of each term. The first rows are the jobs, and the others are the applicants.
 *
 *   job 1:  map  profile → (term, 1)                          reduce  df ← sum;  idf ← 1 + ln((1 + n) / (1 + df))
 *   job 2:  map  job j → w ← tf·idf / |tf·idf|;  (term, (j, w))      reduce  the list of the term's jobs
 *   job 3:  map  applicant a → cos(a, j) ← Σ w_a·w_j over the lists of its terms;  the N jobs with the highest cosine
 */
export const cosineMr = defineRoleSystem({
  id: 'rec-cosine-mr',
  title: 'Job recommender by cosine similarity on MapReduce',
  family: 'recommendation',
  module: import.meta.url,
  summary: 'Recommends the jobs whose TF-IDF vectors have the highest cosine with that of an applicant, in three MapReduce jobs.',
  reference: {
    authors: 'Dicky, Erwin, Ipung',
    title: 'Developing a scalable and accurate job recommendation system with distributed cluster system using machine learning algorithm',
    venue: 'Journal of Applied Information, Communication and Technology 7(2)',
    year: 2021,
    url: 'https://doi.org/10.33555/jaict.v7i2.108',
  },
  isFromAbstract: true,
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the mean similarity of the recommended jobs',
  bytesPerStep:
    'a p-th of three jobs as in `fab-mapreduce`: once 8 per term and split, and 24 per term of a job; in each step 12 per term and 12 per term of a job to each worker, and 16 per recommendation',
  faultOutcome: 3,
  workloads: ['similar/profiles'],
  deviations: [
    'Only the abstract of the paper was available. The three jobs and the weights of the terms are our reading.',
    'The lists of the terms are sent to all mappers. A join in the reducers would shuffle one product per term, applicant and job.',
    'The profiles of the paper are not public, so the workload generates profiles of 30 professions.',
  ],
  tuning: 'Lower `maxDf` to save time, because common terms cause most products.',
  rows: 'splits',
  takesSparse: true,
  mayLose: true,
  hasCompanion: () => true,
  options: {
    jobs: option.integer({ default: 0, min: 0, doc: 'number of first rows that are jobs; 0: recommend other rows to every row' }),
    count: option.integer({ default: 10, min: 1, doc: 'N, number of recommendations per applicant' }),
    similarity: option.choice(similarities, { default: 'cosine', doc: 'how profiles are compared' }),
    maxDf: option.number({ default: 1, min: 0, max: 1, doc: 'ignore terms that occur in a larger fraction of the profiles' }),
    batch: option.integer({ default: 16_384, min: 1, doc: 'number of applicants in a step' }),
    backups,
  },
  metric: { name: 'similarity', better: 'higher' },
  roles: {
    *site(site) {
      const { rows, width, options } = site
      const { similarity, maxDf, batch } = options
      if (options.jobs >= rows)
        throw new ConfigError(
          `rec-cosine-mr: there is no applicant — expected fewer jobs than the ${rows} rows, got ${options.jobs} (lower jobs)`,
        )
      const jobs = options.jobs || rows
      const applicants = rows - options.jobs
      const count = Math.min(options.count, jobs)
      const splits = Math.max(1, site.worldSize - 1)
      const splitOf = (first: number, length: number, split: number): RowRange => {
        const { start, end } = blockRange(length, splits, split)
        return { start: first + start, end: first + end }
      }
      const weightsOf = (range: RowRange, idf: Float64Array) => weigh(positiveEntries(site.readSplit(range)), idf, similarity)

      const counting = mapReduceJob({
        name: 'rec-cosine-mr: counting',
        pair: { key: 'int32', df: 'int32' },
        output: { df: 'int32' },
        *map(split) {
          const counts = new Int32Array(width)
          for (const some of smallBlocks(site.data, splitOf(0, rows, split)))
            for (const term of positiveEntries(site.readSplit(some)).columns) counts[term]++
          for (const [key, df] of counts.entries()) if (df > 0) yield { key, df }
        },
        reduce: (_term, pairs) => ({ df: pairs.reduce((sum, { df }) => sum + df, 0) }),
      })
      const lists = { jobs: 'int32[]', weights: 'float64[]' } as const
      const indexing = mapReduceJob({
        name: 'rec-cosine-mr: indexing',
        broadcast: { idf: 'float64[]' },
        pair: { key: 'int32', ...lists },
        output: lists,
        *map(split, { idf }) {
          const range = splitOf(0, jobs, split)
          for (const [key, own] of postingsOf(weightsOf(range, idf), range.start))
            yield { key, jobs: Int32Array.from(own.jobs), weights: Float64Array.from(own.weights) }
        },
        reduce: (_term, pairs) => joinPostings(pairs),
      })
      const best = { recommended: 'int32[]', similarities: 'float32[]' } as const
      const matching = mapReduceJob({
        name: 'rec-cosine-mr: matching',
        broadcast: { done: 'int32', idf: 'float64[]', starts: 'int32[]', ...lists },
        pair: { key: 'int32', ...best },
        output: best,
        *map(split, { done, idf, ...index }) {
          const range = splitOf(options.jobs + done, Math.min(batch, applicants - done), split)
          const { match, ...found } = bestJobs(range.end - range.start, index, { similarity, jobs, count, first: range.start })
          for (const some of smallBlocks(site.data, range)) match(weightsOf(some, idf))
          yield { key: split, ...found }
        },
        reduce: (_split, [pair]) => pair,
      })

      return yield* mapReduce(site, [counting, indexing, matching], lead, { backups: site.options.backups })

      function* lead(master: MapReduceMaster) {
        requireMemory(8 * applicants * count, `${count} recommendations for ${applicants} applicants`)
        const shape = [applicants, count]
        const [recommended, values] = [new Int32Array(applicants * count).fill(-1), new Float32Array(applicants * count)]
        const state: State = { recommended: { shape, values: recommended }, similarities: { shape, values } }
        if (site.resumed) recommended.set(site.resumed['recommended'].values)
        if (site.resumed) values.set(site.resumed['similarities'].values)
        if (site.firstStep >= site.maxSteps) return { state }

        const idf = new Float64Array(width)
        for (const [term, { df }] of yield* master.run(counting, { splits })) if (df <= maxDf * rows) idf[term] = idfOf(df, rows)
        const index = indexOf(yield* master.run(indexing, { splits, broadcast: { idf } }), width)
        for (let step = site.firstStep; step * batch < applicants; step++) {
          let end = step * batch * count
          for (const part of (yield* master.run(matching, { splits, broadcast: { done: step * batch, idf, ...index } })).values()) {
            recommended.set(part.recommended, end)
            values.set(part.similarities, end)
            end += part.recommended.length
          }
          site.countSamples(Math.min(rows, options.jobs + (step + 1) * batch))
          site.report(step + 1, values.reduce((sum, value) => sum + value, 0) / end)
          if (!(yield* site.save(state))) break
        }
        return { state }
      }
    },
  },
})
