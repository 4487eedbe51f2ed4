import { sumOf } from '../../base/sums.ts'
import type { Claim, Tried } from '../claim.ts'
import { defineClaim } from '../define-claim.ts'
import { sameAsOneWorker } from '../shared/claims/same-result.ts'

/** The default workload has 21 waveform columns. */
const columns = 21

const few = { fabric: 'virtual', rows: 600, steps: 2 } as const

/** The result of each row: its prediction, its base value, its gap, and then its contributions. */
function rowsOf({ learned }: Tried): number[][] {
  const values = Array.from(learned['results'].values)
  return Array.from({ length: values.length / (3 + columns) }, (_, row) => values.slice(row * (3 + columns), (row + 1) * (3 + columns)))
}

const addsUp = (source: string): Claim => ({
  text: 'the base value and the contributions add up to the prediction',
  source,
  isProperty: true,
  isCounted: true,
  async measure({ run }) {
    const rows = rowsOf(await run(few))
    const off = Math.max(...rows.map(([prediction, base, , ...parts]) => Math.abs(prediction - base - sumOf(parts))))
    return {
      baseline: 'the predictions of the model',
      measured: `largest difference ${off.toExponential(1)} in ${rows.length} rows`,
      expected: 'at most 1e-9',
      holds: off <= 1e-9,
    }
  },
})

const sameContributions = sameAsOneWorker('contributions', 'the result for a row does not depend on the other rows', 0, few)

const findsWrongLabels = defineClaim({
  text: 'data with a low Shapley value effectively capture outliers and corruptions',
  source: 'Ghorbani and Zou 2019, abstract',
  setup: 'tutti explain --by worker after bsp, an MLP on 1,200 waveforms, 4 workers of which the first has only wrong labels',
  baseline: 'the other workers',
  control: { name: 'correct labels', wrongLabels: 0 },
  isCounted: true,
  figures: {
    wrong: { says: 'the first worker contributes # points of accuracy', below: 0 },
    others: { says: 'the least useful other worker # points', above: 0 },
  },
  async observe({ own }) {
    const trial = { ...few, system: 'bsp', workload: 'mlp/waveform-clients', rows: 1200, steps: 100, workers: 4, wrongLabels: 0.25 }
    const [wrong, ...others] = await (await own.run({ ...trial, options: { partition: { kind: 'contiguous' } } })).contributions()
    return { wrong: 100 * wrong, others: 100 * Math.min(...others) }
  },
})

export const explain: Readonly<Record<string, readonly Claim[]>> = {
  treeshap: [addsUp('local accuracy, Property 1'), sameContributions],
  ig: [
    defineClaim({
      text: 'between 20 and 300 points on the line approximate the integral within 5 %',
      source: 'section 5',
      setup: 'an MLP on waveforms, 100 explained rows, 40 points on the line from each of 5 background rows',
      baseline: 'the difference between the prediction and the base value',
      // tutti never uses fewer than 32 points, so no control is possible.
      isProperty: true,
      seeds: 3,
      isCounted: true,
      figures: { gap: { says: 'the sums miss the integral by # %', atMost: 5 } },
      async observe({ run }) {
        const rows = rowsOf(await run(few))
        return {
          gap: (100 * sumOf(rows.map((row) => Math.abs(row[2])))) / sumOf(rows.map(([prediction, base]) => Math.abs(prediction - base))),
        }
      },
    }),
    sameContributions,
  ],
  shapley: [addsUp('derived: the changes along each walk add up to the difference of its ends'), sameContributions, findsWrongLabels],
  pdp: [sameAsOneWorker('mean predictions', 'the workers add their sums of predictions', 1e-9, { ...few, steps: columns })],
  permutation: [
    sameAsOneWorker('importances', 'all workers shuffle alike, and add their parts of the score', 1e-9, { ...few, steps: columns }),
    defineClaim({
      text: 'columns that carry no information about the class have almost no importance',
      source: 'derived: shuffling such a column does not change the distribution of the rows',
      setup: 'gradient boosting on 20,000 waveforms',
      baseline: 'the most important column',
      isProperty: true,
      isCounted: true,
      seeds: 3,
      figures: { share: { says: 'a column of pure noise reaches # % of the largest importance', atMost: 10 } },
      async observe({ run }) {
        const drops = Array.from((await run({ fabric: 'virtual', rows: 20_000, steps: columns })).learned['results'].values)
        // The first and the last column of a waveform are only noise.
        return { share: (100 * Math.max(drops[0], drops[columns - 1])) / Math.max(...drops) }
      },
    }),
  ],
}
