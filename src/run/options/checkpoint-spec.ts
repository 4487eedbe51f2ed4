import { resolve } from 'node:path'
import type { CheckpointSpec } from '../../engine/job/job.ts'
import { trainSpec } from './option-table.ts'
import type { TrainSpec } from './spec.ts'

/**
 * Where a run saves its checkpoints: in `out`, or else in `resume`, or else nowhere. The paths are absolute, because other processes use
 * them.
 */
export function checkpointSpec(spec: Pick<TrainSpec, 'out' | 'resume' | 'checkpointEverySeconds' | 'minWorkers' | 'hostsFrom'>): {
  readonly checkpoint?: CheckpointSpec
} {
  const folder = spec.out ?? spec.resume
  if (folder === undefined) return {}
  return {
    checkpoint: {
      dir: resolve(folder, 'checkpoint'),
      everySeconds: spec.checkpointEverySeconds ?? trainSpec.checkpointEverySeconds.default,
      ...(spec.checkpointEverySeconds === undefined && { isDefaultInterval: true }),
      ...((spec.minWorkers ?? spec.hostsFrom) !== undefined && { mayShrink: true }),
      ...(spec.resume === undefined ? {} : { resume: resolve(spec.resume, 'checkpoint') }),
    },
  }
}
