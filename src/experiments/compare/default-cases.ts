import type { Skipped } from './verdict/missing.ts'
import type { CompareCase } from './spec.ts'
import type { WorkloadOptions } from '../workloads/run.ts'
import { findWorkload } from '../workloads/index.ts'
import { availableCores } from '../../base/memory/machine.ts'

/** The cases of `npm start`: a network, a clustering and a regression, each solo, parallel, distributed and, with enough cores, hybrid. */
export function defaultCases(available: { readonly mpi: boolean; readonly mnist: boolean }): { cases: CompareCase[]; skipped: Skipped[] } {
  const cores = availableCores()
  const hasHybrid = available.mpi && cores >= 4
  const budgets: readonly { workload: string; until?: WorkloadOptions['until'] }[] = [
    { workload: available.mnist ? 'lenet-5/mnist' : 'mlp/waveform', until: { epochs: 2 } },
    { workload: available.mnist ? 'kmeans/mnist' : 'kmeans/blobs' },
    { workload: 'ols/linear-small' },
    { workload: 'ols/linear' },
  ]
  const cases: CompareCase[] = []
  const skipped: Skipped[] = []
  for (const { workload, until } of budgets) {
    const [alone, many] = findWorkload(workload).defaultSystems
    const budget = until ? { until } : {}
    cases.push({ workload, system: alone, fabric: 'threads', workers: 1, ...budget })
    cases.push({ workload, system: many, fabric: 'threads', workers: 2, ...budget })
    if (available.mpi) cases.push({ workload, system: many, fabric: 'mpi', workers: 2, ...budget })
    else
      skipped.push({
        workload,
        paradigm: 'distributed',
        reason: 'MPI is not installed on this machine (run `tutti doctor` to see how to install it)',
      })
    if (hasHybrid) cases.push({ workload, system: many, fabric: 'hybrid', workers: 4, threadsPerProcess: 2, ...budget })
    else {
      const reason = available.mpi
        ? `it needs 4 cores (two processes with two threads each), but this machine has ${cores}`
        : 'MPI is not installed on this machine'
      skipped.push({ workload, paradigm: 'hybrid', reason })
    }
  }
  // To show the effect of a lost worker, these cases crash one on the smallest workload.
  const workload = budgets[0]?.workload as string
  for (const fabric of ['threads', 'mpi'] as const) {
    if (fabric === 'mpi' && !available.mpi) continue
    cases.push({
      workload,
      system: 'bsp',
      fabric,
      workers: 2,
      until: { steps: 120 },
      faults: [{ rank: 1, kind: 'crash', afterOperations: 60 }],
      restarts: 1,
    })
  }
  return { cases, skipped }
}
