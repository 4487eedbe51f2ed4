import { availableCores } from '../../base/memory/machine.ts'
import { networkProfiles } from '../../fabric/link-costs.ts'
import type { CompareCase } from './spec.ts'
import type { Skipped } from './verdict/missing.ts'

/** The cases of `npm start`: a network and a clustering on this machine, a lost worker, and eight simulated hosts on a slow network. */
export function defaultCases(available: { readonly mpi: boolean; readonly mnist: boolean }): { cases: CompareCase[]; skipped: Skipped[] } {
  const cores = availableCores()
  const network = available.mnist ? { workload: 'lenet-5/mnist', reach: 0.95 } : { workload: 'cnn-3d/density' }
  const training = { ...network, until: { epochs: 1 } }
  const clustering = { workload: available.mnist ? 'kmeans/mnist' : 'kmeans/blobs', system: 'km-lloyd', until: { steps: 40 } }
  const hasHybrid = available.mpi && cores >= 4
  const cases: CompareCase[] = [
    { ...training, system: 'solo', fabric: 'threads', workers: 1 },
    ...['bsp', 'local'].map((system) => ({ ...training, system, fabric: 'threads', workers: 2 }) as const),
    ...(available.mpi ? [{ ...training, system: 'bsp', fabric: 'mpi', workers: 2 } as const] : []),
    ...(hasHybrid ? [{ ...training, system: 'bsp', fabric: 'hybrid', workers: 4, threadsPerProcess: 2 } as const] : []),
    {
      ...{ ...training, system: 'bsp', fabric: available.mpi ? 'mpi' : 'threads', workers: 2 },
      ...{ faults: [{ rank: 1, kind: 'crash', afterOperations: 0.5 }], restarts: 1 },
    },
    ...['bsp', 'topk'].map(
      (system) =>
        ({ ...training, system, fabric: 'virtual', workers: 8, network: networkProfiles['100mbit'], group: 'slow network' }) as const,
    ),
    ...[1, 2].map((workers) => ({ ...clustering, fabric: 'threads', workers }) as const),
  ]
  const withoutMpi = 'MPI is not installed on this machine (run `tutti doctor` to see how to install it)'
  const tooSmall = `it needs 4 cores (two processes with two threads each), but this machine has ${cores}`
  const skipped: Skipped[] = [
    ...(available.mpi ? [] : [{ paradigm: 'distributed', reason: withoutMpi } as const]),
    ...(hasHybrid ? [] : [{ paradigm: 'hybrid', reason: available.mpi ? tooSmall : withoutMpi } as const]),
  ]
  return { cases, skipped }
}
