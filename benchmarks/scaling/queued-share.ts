import type { RunRecord } from 'tutti'
import { mean } from 'tutti/bench'

/** The mean share of the time in which a worker was ready, but had no core. */
export function queuedShare({ ranks }: Pick<RunRecord, 'ranks'>): number {
  return mean(ranks.map(({ queuedSeconds = 0, trainSeconds, otherSeconds }) => queuedSeconds / (trainSeconds + otherSeconds)))
}
