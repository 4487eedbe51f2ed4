import { workloads } from 'tutti'
import { type BenchContext, type BenchRow, mean, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { type Cell, casesOfEntry, standardEntries, systemRows } from '../../dist/experiments/suite/for-scripts.js'
import { runCases } from '../suite/run-cases.ts'

/** The texts for the values of `rung` that are no distance. */
const promises: Readonly<Record<string, string>> = {
  bit: 'the same bits',
  metric: 'nearly the same score',
  statistical: 'the same score on average',
}

export const threads = '1 for each worker'

const scoresOf = ({ runs }: Cell): number[] => runs.toSorted((a, b) => a.seed - b.seed).map(({ score }) => score?.value ?? Number.NaN)

/** The final scores of the networks in the table of the suite, beside those of their baselines. */
export async function run(context: BenchContext): Promise<BenchRow[]> {
  const cases = standardEntries()
    .filter(({ workload }) => workloads[workload]?.kind === 'deep')
    .flatMap((entry) => casesOfEntry(entry))
    .map((one) => (context.quick ? { ...one, until: { steps: 40 }, train: { evaluateEvery: 40 } } : one))
  return systemRows(await runCases('quality', cases, 3, context)).flatMap(({ of, cell, baseline, system: { id, rung } }) => {
    if (baseline === undefined) return []
    const [ours, peer] = [scoresOf(cell), scoresOf(baseline.cell)]
    const ratios = ours.map((score, at) => score / peer[at]!)
    return {
      ...{ case: `${id} on ${of.workload}`, unit: of.metricName, ours: mean(ours), peer: mean(peer), peerName: 'one rank' },
      ...{ ratio: mean(ratios), spread: relativeSpread(ratios), note: `promised: ${promises[rung] ?? `the same parameters to ${rung}`}` },
    }
  })
}
