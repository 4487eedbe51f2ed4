/** The home grounds of the systems whose rows stay with their owners. Without such a system, each owner would learn alone. */
import type { PartitionOptions } from '../../../data/rows/partition.ts'
import { findWorkload } from '../../workloads/index.ts'
import { type Changes, type Ground, simulated } from './ground.ts'

interface Owners extends Changes {
  readonly workload: string
  readonly owners: number
  readonly partition: PartitionOptions
  /** Follows "8 owners". */
  readonly rowsText: string
}

function ownersGround(systems: readonly string[], alone: string, { owners, partition, rowsText, ...given }: Owners): Ground {
  // An epoch on few rows has few steps.
  const budget = findWorkload(given.workload).kind === 'deep' && { until: { steps: 1000 } }
  return {
    id: systems[0]!,
    systems,
    situation: `${owners} owners ${rowsText}`,
    setting: { ...simulated(8, 'wan'), train: { partition }, ...given },
    baseline: { title: `one owner alone, with ${alone}`, system: alone, workers: 1, train: {}, oneOwner: { owners, partition }, ...budget },
    measure: 'error',
  }
}

const uneven = (alpha: number) => ({ partition: { kind: 'dirichlet', alpha }, rowsText: 'with uneven classes' }) as const

export const ownerGrounds: readonly Ground[] = [
  ownersGround(['fl-fedavg', 'fl-fedprox', 'fl-secagg'], 'solo', {
    workload: 'fed/mnist',
    owners: 20,
    ...uneven(0.3),
    until: { epochs: 50 },
  }),
  ownersGround(['fl-dp'], 'solo', { workload: 'softmax/waveform-users', owners: 2000, partition: { kind: 'iid' }, rowsText: 'of 5 rows' }),
  ownersGround(['km-lsp2p', 'km-usp2p', 'km-wsn-consensus', 'km-oliva', 'km-private'], 'km-lloyd', {
    workload: 'kmeans/mnist',
    rows: 8000,
    owners: 8,
    partition: { kind: 'byLabel' },
    rowsText: 'with few classes each',
  }),
  ownersGround(['svm-dpsvm'], 'svm-smo', { workload: 'svm/ringnorm', owners: 8, ...uneven(1) }),
  ownersGround(['boost-lo-dist', 'boost-preweak'], 'boost-adaboost', {
    workload: 'boosting/waveform',
    owners: 8,
    ...uneven(1),
    systemOptions: { depth: 3 },
  }),
]
