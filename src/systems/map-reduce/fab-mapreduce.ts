import { blockRange } from '../../base/block-range.ts'
import { DataError } from '../../base/errors.ts'
import { mapReduce, type MapReduceMaster } from '../../engine/map-reduce/map-reduce.ts'
import { mapReduceJob } from '../../engine/map-reduce/job.ts'
import type { Site, State } from '../../engine/roles/role.ts'
import { backups } from '../shared/backups-option.ts'
import { defineRoleSystem, option } from '../define.ts'
import { wordCountsFrom, wordCountsState, wordsStartingIn } from '../shared/word-counts.ts'

/**
 * Use this system to count the words of a text, or as the model for your own MapReduce jobs.
 *
 * The rows are consecutive blocks of a UTF-8 text. Rank 0 is the master: it assigns the tasks, and repeats those of lost workers.
 *
 *   map      split → (word, 1) for each word that starts in it
 *   combine  (word, counts of one split) → their sum
 *   shuffle  each pair goes from its mapper to reducer hash(word) mod R
 *   reduce   (word, counts) → their sum
 */
export const fabMapReduce = defineRoleSystem({
  id: 'fab-mapreduce',
  title: 'MapReduce',
  family: 'map-reduce',
  module: import.meta.url,
  summary: 'Counts words with map, a shuffle by key, and reduce. The tasks of lost workers run again, so the result stays the same.',
  reference: { authors: 'Dean, Ghemawat', title: 'MapReduce: simplified data processing on large clusters', venue: 'OSDI', year: 2004 },
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  rung: 'bit',
  maxStaleness: '0',
  evaluates: 'the number of different words so far',
  bytesPerStep:
    '(p(32 + 4M + 4R) + 20M + 12R + 8MR + W) / p for M splits and R partitions; W has 8 bytes plus those of the word for each pair and each output',
  faultOutcome: 3,
  workloads: ['word-count/shakespeare'],
  deviations: [
    'Mappers read their splits from the disk of the driver, and store their pairs in memory. The paper uses a distributed file system and local disks.',
    'The reduce tasks start after the last map task.',
    'Backup tasks are an option. With `backups`, the master stores the pairs, so that no reducer waits for a straggler.',
    'A long text is counted in several jobs, whose counts the master adds up. It can save a checkpoint after each job.',
  ],
  tuning: 'More `splits` balance the load, but the combiner then saves less. Set `backups` if some machines may be slow.',
  rows: 'splits',
  mayLose: true,
  hasCompanion: () => true,
  options: {
    splits: option.integer({ default: 16, min: 1, max: 4096, doc: 'M, number of map tasks in a job' }),
    partitions: option.integer({ default: 0, min: 0, max: 4096, doc: 'R, number of reduce tasks; 0: one per worker' }),
    combine: option.boolean({ default: true, doc: 'add up the counts of a split before the shuffle' }),
    jobBytes: option.integer({ default: 2 ** 24, min: 1, max: 2 ** 28, doc: 'bytes of the text in one job, which is one step' }),
    backups,
  },
  metric: { name: 'words', better: 'higher' },
  roles: {
    *site(site) {
      const { splits, partitions, combine, jobBytes } = site.options
      if (site.featureDtype !== 'uint8')
        throw new DataError(`fab-mapreduce: the rows are not a text — expected uint8 features, got ${site.featureDtype} (use countWords)`)
      const length = site.rows * site.width
      const wordCount = mapReduceJob({
        name: 'fab-mapreduce',
        broadcast: { job: 'int32' },
        pair: { key: 'text', count: 'int32' },
        output: { count: 'int32' },
        *map(split, { job }) {
          const first = job * jobBytes
          const { start, end } = blockRange(Math.min(jobBytes, length - first), splits, split)
          // The mapper combines at once, because a pair for each word would take many times the memory of the split.
          const counts = new Map<string, { key: string; count: number }>()
          for (const words of wordsOf(site, first + start, first + end))
            for (const key of words) {
              const pair = counts.get(key)
              if (pair) pair.count++
              else if (combine) counts.set(key, { key, count: 1 })
              else yield { key, count: 1 }
            }
          yield* counts.values()
        },
        reduce: (_word, pairs) => ({ count: pairs.reduce((total, { count }) => total + count, 0) }),
      })

      return yield* mapReduce(site, [wordCount], lead, { backups: site.options.backups })

      function* lead(master: MapReduceMaster) {
        const counts = wordCountsFrom(site.resumed)
        const state = (): State => wordCountsState(counts)
        for (let job = site.firstStep; job < site.maxSteps && job * jobBytes < length; job++) {
          const outputs = yield* master.run(wordCount, { splits, ...(partitions > 0 && { partitions }), broadcast: { job } })
          for (const [word, { count }] of outputs) counts.set(word, (counts.get(word) ?? 0) + count)
          site.report(job + 1, counts.size)
          if (!(yield* site.save(state))) break
        }
        return { state: state() }
      }
    },
  },
})

/** Reads the words that start in a range of bytes. It needs the byte before them, and the rows up to the end of the last word. */
function wordsOf({ readSplit, rows, width }: Site, start: number, end: number): Iterable<readonly string[]> {
  const first = Math.floor(Math.max(0, start - 1) / width)
  for (let more = 1; ; more *= 16) {
    const last = Math.min(rows, Math.ceil(end / width) + more)
    const text = readSplit({ start: first, end: last }).features as Uint8Array
    const [from, to] = [start - first * width, end - first * width]
    if (last === rows || text.subarray(to).some((byte) => byte <= 0x20)) return wordsStartingIn(text, from, to)
  }
}
