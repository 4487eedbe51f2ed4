import { formatFactor, formatShare } from '../../../base/text/format.ts'
import { usefulEfficiency } from '../verdict/scalability.ts'
import { equalBand, singleRunBand, tieBand } from '../../../base/statistics.ts'
import { html } from '../../../base/text/html.ts'

const entries: readonly (readonly [name: string, meaning: string])[] = [
  [
    'Times',
    'The train time is read from the train clock. It excludes launch, compilation, data loading, warm-up and evaluation. ' +
      'The total time includes all of these. Both cover the whole run, unless their name ends with “to target”.',
  ],
  [
    'Modes',
    'Solo: one worker, which does not communicate. Parallel: threads that share the memory of one process. Distributed: processes that exchange messages. ' +
      'Hybrid: several processes with several threads each. Virtual: all workers in one thread. Its time is simulated, and is not compared with real times.',
  ],
  [
    'Which runs are compared',
    'Each system takes part once for each mode, with its fastest configuration. In the charts of systems, a hue is a system, and grey is the single worker.',
  ],
  [
    'Better, tie, unclear',
    `Ratios compare repeats with the same seed, and have a 95 % bootstrap interval. An interval more than ${formatShare(equalBand - 1)} away from 1 ` +
      `shows a difference. An interval within ${(1 / tieBand).toFixed(2)}–${tieBand.toFixed(2)} is a tie, and any other is unclear. ` +
      `With only one run each, the ratio must exceed ${formatFactor(singleRunBand)}. Very short runs and those on a busy machine decide nothing.`,
  ],
  [
    'Cost',
    'Time on the train clock. If all runs end with the same score, it covers the whole run; otherwise it ends at the best score that all of them reached. ' +
      'With a target, it ends there, and more runs that reach the target beat a shorter time. Shorter runs give the earlier scores of a classical model. ' +
      'The total time, including start-up and evaluation, is shown next to it.',
  ],
  [
    'Scalability',
    `The efficiency E(p) is the samples/s of p workers ÷ (p × the samples/s of solo). The largest p with an E of at least ${usefulEfficiency} wins. For equal p, the higher throughput wins.`,
  ],
  [
    'Accuracy',
    'The score of the final model, which the workload measures in the same way for all systems. A self-reported figure, such as a training objective, is never ranked. ' +
      'It is a tie if the difference is within half a percentage point (1 % for other metrics), or within the range of the repeats.',
  ],
  [
    'Communication',
    'The bytes that leave a process, and the seconds spent communicating and waiting. Times are compared as for cost. ' +
      'A winner is better in both, or better in one and not worse in the other. If each is better in one, it is a trade-off.',
  ],
  ['Memory', `The peak resident memory of all processes on the busiest host. Differences above ${formatShare(equalBand - 1)} count.`],
  [
    'A lost worker',
    'From best to worst: the run continues, it stops with a checkpoint to resume from, or it stops with an error that names the worker. This is measured only in runs that lost a worker. The delay of a restart is the time from the loss to the next step.',
  ],
]

/** Explains how the numbers were measured and how the verdicts are decided. */
export const definitions = {
  id: 'how',
  title: 'How to read this',
  body: html`<dl class="defs">
${entries.map(([name, meaning]) => html`<div><dt>${name}</dt><dd>${meaning}</dd></div>`)}
</dl>`,
}
