import type { Dataset } from '../../data/dataset.ts'
import { highestClass } from '../../learners/highest-class.ts'
import { committeeFrom, committeeShares } from '../../learners/trees/committee.ts'
import type { State } from '../../train/roles/role.ts'
import { bytesSent, type Claim, type Tried } from '../claim.ts'

/** Share of the test rows of the home workload that a run answers right. */
async function rightShare({ learned }: Tried): Promise<number> {
  const { load } = await import('../../data/load.ts')
  const { test } = await load('waveform-21', { rows: 1, testRows: 5000 })
  const { features, target, rows } = test as Required<Dataset>
  const answers = highestClass(committeeShares(committeeFrom(learned as State), features.values, 21), 3)
  return answers.filter((answer, row) => answer === target.values[row]).length / rows
}

/** A tenth of the trees of a run took at most so long. */
function quickTreeMs({ metrics }: Tried): number {
  const ends = metrics.flatMap((each) => (each.kind === 'step' ? [each.time] : []))
  const times = ends.slice(1).map((end, at) => end - ends[at])
  return 1000 * (times.sort((a, b) => a - b)[Math.floor(times.length / 10)] ?? Number.NaN)
}

export const trees: Readonly<Record<string, readonly Claim[]>> = {
  'boost-adaboost': [
    {
      text: 'many weak trees that vote are better than one',
      source: 'abstract',
      async measure({ run }) {
        const on = { fabric: 'virtual', workers: 1 } as const
        const [one, many] = [await rightShare(await run({ ...on, steps: 1 })), await rightShare(await run(on))]
        return {
          baseline: 'the first tree',
          measured: `test accuracy ${many.toFixed(3)} of all trees, ${one.toFixed(3)} of the first`,
          expected: 'at least 0.100 higher',
          holds: many >= one + 0.1,
        }
      },
    },
  ],
  'gbt-hist': [
    {
      text: 'the trees are those of one machine',
      source: 'derived: sums of whole numbers are exact',
      async measure({ run }) {
        const trees = await Promise.all(
          [1, 2, 3].map(
            async (workers) => (await run({ fabric: 'virtual', workers, rows: 20_000, steps: 10 })).learned['trees']?.values as Uint8Array,
          ),
        )
        const same = trees.filter((bytes) => Buffer.compare(bytes, trees[0]) === 0).length
        return {
          baseline: 'one rank with all rows',
          measured: `${same} of 3 runs, with 1, 2 and 3 ranks, learned the same bytes`,
          expected: '3 of 3',
          holds: same === 3,
        }
      },
    },
    {
      text: 'data-parallel learning takes less time',
      source: 'LightGBM documentation, parallel learning',
      async measure({ run }) {
        const many = { rows: 1_000_000, steps: 20 }
        const [one, two] = [quickTreeMs(await run({ ...many, workers: 1 })), quickTreeMs(await run({ ...many, workers: 2 }))]
        return {
          baseline: 'one rank with all of a million rows; the quickest tenth of the trees, which other programs hold up least',
          measured: `a tree takes ${one.toFixed(1)} ms with one rank, ${two.toFixed(1)} ms with two: ${(one / two).toFixed(2)} times as fast`,
          expected: 'at least 1.5 times on two idle cores',
          holds: one / two >= 1.5,
        }
      },
    },
  ],
  'boost-lo-dist': [
    {
      text: 'distributed boosting is as accurate as, or slightly better than, standard boosting on all rows together',
      source: 'abstract',
      async measure({ run }) {
        const on = { fabric: 'virtual' } as const
        const [spread, central] = [await rightShare(await run({ ...on, workers: 4 })), await rightShare(await run({ ...on, workers: 1 }))]
        return {
          baseline: 'the same rounds on one site that has all rows',
          measured: `test accuracy ${spread.toFixed(3)} with 4 sites, ${central.toFixed(3)} with one`,
          expected: 'at most 0.010 lower',
          holds: spread >= central - 0.01,
        }
      },
    },
    {
      text: 'sites exchange very little: far less than their rows',
      source: 'abstract',
      async measure({ run }) {
        const record = await run({ fabric: 'virtual', workers: 4 })
        const share = bytesSent(record) / (record.config.rows * 21 * 4)
        return {
          baseline: 'sending the float32 rows of the workload once',
          measured: `${share.toFixed(2)} of their bytes in ${record.summary.steps} rounds`,
          expected: 'at most 0.50',
          holds: share <= 0.5,
        }
      },
    },
  ],
  'ad-iforest': [
    {
      text: 'the forest is the same for any number of ranks',
      source: 'derived: a tree depends on its number alone',
      async measure({ run }) {
        const trees = await Promise.all(
          [1, 2, 3].map(async (workers) => (await run({ fabric: 'virtual', workers, steps: 6 })).learned['trees']?.values as Uint8Array),
        )
        const same = trees.filter((bytes) => Buffer.compare(bytes, trees[0]) === 0).length
        return {
          baseline: 'one rank',
          measured: `${same} of 3 runs, with 1, 2 and 3 ranks, learned the same bytes`,
          expected: '3 of 3',
          holds: same === 3,
        }
      },
    },
  ],
  'rf-dist': [
    {
      text: 'the forest is the same for any number of ranks',
      source: 'derived: a tree depends on its number alone',
      async measure({ run }) {
        const trees = await Promise.all(
          [1, 2, 3].map(async (workers) => (await run({ fabric: 'virtual', workers, steps: 6 })).learned['trees']?.values as Uint8Array),
        )
        const same = trees.filter((bytes) => Buffer.compare(bytes, trees[0]) === 0).length
        return {
          baseline: 'one rank',
          measured: `${same} of 3 runs, with 1, 2 and 3 ranks, learned the same bytes`,
          expected: '3 of 3',
          holds: same === 3,
        }
      },
    },
  ],
}
