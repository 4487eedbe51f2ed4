import { groupBy } from '../../../base/group-by.ts'
import { findSystem, systems } from '../../../systems/index.ts'
import { fates, survives, type Trial, trialsOf, trialTable } from '../../compare/answers/survival.ts'
import type { CompareCase } from '../../compare/spec.ts'
import { familyHeads, quickCase, workersOf } from '../entries.ts'
import { type Experiment, needed, type Results } from './experiment.ts'

/** A case without a fault, and the same one in which the last worker fails halfway. */
function pair(one: CompareCase, kind: 'crash' | 'hang'): CompareCase[] {
  const emulate = one.emulate && { emulate: { ...one.emulate, losesHost: true } }
  return [one, { ...one, ...emulate, faults: [{ kind, rank: -1, afterOperations: 0.5 }], restarts: 1 }]
}

const reached = (results: Results, point: string): Trial[] =>
  trialsOf(results.casesOf(`faults: ${point}`)).filter(({ fate }) => fate !== 'fault not reached')

/** The worst outcome of a lost worker for a system, over the fabrics. */
export function fateOfSystem(results: Results, system: string): string | undefined {
  const own = reached(results, 'worker').filter(({ cell }) => cell.system === system)
  return fates.findLast((fate) => own.some((trial) => trial.fate === fate))
}

export const faults: Experiment = {
  id: 'faults',
  statement: 'Distributed runs survive a lost machine, and parallel runs do not.',
  surveys: ['principles'],
  method:
    'Every system with several workers loses its last worker halfway through a very small run, on threads and on MPI, and may restart once. One system of each family also loses a whole emulated machine: its only one, or one of three. The statement is confirmed if all runs on three hosts finish, and none on one host.',
  basis: 'counted',
  part: 'faults',
  isUntimed: true,
  numSeeds: 1,
  secondsPerRun: 3.5,
  cases() {
    const workers = Object.values(systems)
      .filter((system) => workersOf(system) > 1)
      .flatMap((system) =>
        (['threads', 'mpi'] as const)
          .filter((fabric) => system.fabrics.includes(fabric))
          .flatMap((fabric) => pair({ ...quickCase(system), fabric, group: 'worker' }, 'crash')),
      )
    const machines = familyHeads()
      .filter((system) => workersOf(system) === 2 && system.fabrics.includes('mpi'))
      // Three stages need a network with three layers.
      .map((system) => ({ ...quickCase(system), ...(['pipeline', 'model-parallel'].includes(system.family) && { workload: 'mlp/mnist' }) }))
      .flatMap((one) => [
        ...pair({ ...one, emulate: { hosts: 1 }, group: 'one host' }, 'hang'),
        ...pair({ ...one, fabric: 'mpi', workers: 3, emulate: { hosts: 3 }, group: 'three hosts' }, 'hang'),
      ])
    return [...workers, ...machines]
  },
  views(results) {
    const workers = trialsOf(results.casesOf('faults: worker'))
    const machines = trialsOf([...results.casesOf('faults: one host'), ...results.casesOf('faults: three hosts')])
    const restarts = workers.filter(({ fate }) => fate === 'restarts')
    const lines = groupBy(restarts, ({ cell }) => cell.fabric).map((alike) => {
      const delays = alike.flatMap(({ cell }) => cell.runs[0]!.loss?.recovery?.delaySeconds ?? []).toSorted((a, b) => a - b)
      const points = delays.map((delay, at) => [delay, (100 * (at + 1)) / delays.length] as const)
      return { name: alike[0].cell.fabric, basis: 'measured' as const, points }
    })
    const about = { name: 'faults', title: 'Delay of a restart', caption: 'Each system that restarts after a lost worker counts once.' }
    const axes = { x: { label: 'delay (s)' }, y: { label: 'systems with at most this delay (%)' } }
    const byFamily = ({ cell }: Trial): string => `${findSystem(cell.system).family} ${cell.system} ${cell.fabric}`
    const sorted = (trials: readonly Trial[]): Trial[] => trials.toSorted((a, b) => byFamily(a).localeCompare(byFamily(b)))
    return {
      tables: [
        trialTable(sorted(machines), 'faults-machine', 'A lost machine'),
        trialTable(sorted(workers), 'faults-worker', 'A lost worker'),
      ],
      figures: [{ ...about, ...axes, lines, runs: restarts.flatMap(({ cell }) => cell.runs) }],
    }
  },
  judge(results) {
    const [one, three, workers] = [reached(results, 'one host'), reached(results, 'three hosts'), reached(results, 'worker')]
    needed(one[0] && three[0])
    const count = (trials: readonly Trial[]): string => `${trials.filter(survives).length} of ${trials.length}`
    const sentence = `After a lost machine, ${count(three)} runs on three hosts finish, and ${count(one)} on one host; after a lost worker, ${count(workers)} runs finish`
    return { truths: [three.every(survives), !one.some(survives)], sentence }
  },
}
