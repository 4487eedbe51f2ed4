import { systems, workloads } from 'tutti'
import type { BenchContext, BenchRow } from '../../dist/experiments/bench/bench.js'
import { casesOfEntry, successOf, tableGroup } from '../../dist/experiments/suite/for-scripts.js'
import { estimate, intervalText } from '../rl/estimate.ts'
import { runCases } from '../suite/run-cases.ts'

export const threads = 'the fewest workers that each system needs'

/** There is no other library to compare with, so the baseline of each row is this share of the seeds. */
const requiredShare = 0.9

function canBeSolved(id: string): boolean {
  const workload = workloads[id]
  return workload?.kind === 'agent' && workload.until !== undefined
}

/** Runs each agent on all its workloads by the rules of the suite, and counts the seeds that solve them. */
export async function run(context: BenchContext): Promise<BenchRow[]> {
  // The first case of an entry is its baseline.
  const cases = Object.values(systems).flatMap((system) =>
    system.workloads.filter(canBeSolved).flatMap((workload) => casesOfEntry({ system, workload }).slice(1)),
  )
  return (await runCases('rl-seeds', cases, 10, context)).standings(tableGroup).map(({ of, cell }) => {
    const [ours, peer] = [Math.round(successOf({ of, cell }) * cell.runs.length), Math.ceil(requiredShare * cell.runs.length)]
    const needed = estimate(cell.runs.map(({ steps }) => steps))
    return {
      ...{ case: `${cell.system}, ${of.workload}`, unit: 'seeds solved', ours, peer, peerName: 'required', ratio: ours / peer, spread: 0 },
      note: `return ${of.target} after ${Math.round(needed.value).toLocaleString('en')} steps (${intervalText(needed)})`,
    }
  })
}
