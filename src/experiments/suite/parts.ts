/** The presets of the suite, as lists of cases. Times are compared only within a part, so the parts can run on different days. */
import { groupBy } from '../../base/group-by.ts'
import { availableCores } from '../../base/memory/machine.ts'
import { permutation } from '../../base/rng.ts'
import { upTo } from '../../base/up-to.ts'
import { findSystem } from '../../systems/index.ts'
import type { CompareCase } from '../compare/spec.ts'
import { findWorkload } from '../workloads/index.ts'
import { baselineOf, casesOfEntry, type Entry, familyHeads, longEntries, quickCase, standardEntries, tableGroup } from './entries.ts'
import type { Experiment } from './experiments/experiment.ts'
import { experiments } from './experiments/index.ts'
import { simulator } from './experiments/simulator.ts'
import { pairOf } from './home/ground.ts'
import { homeParts } from './home/index.ts'
import type { Preset } from './presets.ts'
import { surveyRuns } from './survey-views.ts'

export interface Part {
  readonly name: string
  readonly cases: readonly CompareCase[]
  /** The estimated time of a run on two cores, in seconds. */
  readonly secondsPerRun: number
  /** Its times decide nothing, so it need not wait for a quiet machine. */
  readonly isUntimed?: boolean
}

/** Names that stand for several parts. */
export const partGroups: Readonly<Record<string, readonly string[]>> = {
  measured: ['rows', 'memory', 'faults', 'sync'],
  simulated: ['network', 'scaling', 'hybrid', 'partition', 'actors', 'surveys'],
  home: homeParts.map(({ name }) => name),
}

const agentSeeds = 10

const seedsUpTo = (count: number): number[] => upTo(count).map((at) => at + 1)

export function partsOf(preset: Preset): Part[] {
  if (preset === 'smoke') return [{ name: 'smoke', cases: distinct(smokeCases()), secondsPerRun: 2, isUntimed: true }]
  const seeds = seedsUpTo(preset === 'long' ? 5 : 3)
  const moreWorkers = preset === 'long' ? [4, 8, 16, 32, 64].filter((count) => count <= availableCores()) : []
  const entries = preset === 'long' ? longEntries() : standardEntries()
  const table = (name: string, secondsPerRun: number, own = seeds, of = name): Part => {
    const cases = entries.filter((entry) => partOf(entry) === of).flatMap((entry) => casesOfEntry(entry, moreWorkers))
    const all = seeded(distinct(cases), own)
    return { name, secondsPerRun, cases: preset === 'long' ? all : all.flatMap(shortened) }
  }
  const ofExperiments = groupBy([...experiments, surveyRuns, simulator], ({ part }) => part).flatMap((some): Part[] => {
    const [{ part: name, secondsPerRun = 0, numSeeds = seeds.length, isUntimed = false }] = some
    const casesWith = (seed: number) => some.flatMap((experiment) => casesOf(experiment, seed))
    const cases = seedsUpTo(numSeeds).flatMap((seed) => seeded(casesWith(seed), [seed]))
    return name === undefined ? [] : [{ name, secondsPerRun, isUntimed, cases }]
  })
  const ofHome = homeParts.map(({ grounds, numSeeds = seeds.length, ...part }) => {
    const cases = grounds.flatMap((ground) => ground.systems.flatMap((system) => pairOf(ground, system)))
    return { ...part, cases: seeded(distinct(cases), seedsUpTo(numSeeds)) }
  })
  return [
    ...seeds.map((seed) => table(`lenet-${seed}`, seed === 1 || preset === 'long' ? 50 : 30, [seed], 'lenet')),
    ...[
      table('networks', preset === 'long' ? 35 : 15),
      table('classical', 13),
      table('search', preset === 'long' ? 30 : 12),
      table('agents', 6, seedsUpTo(agentSeeds)),
    ],
    ...ofExperiments,
    ...ofHome,
  ]
}

/** The preset `standard` leaves out the work that decides no time in its table. */
function shortened(one: CompareCase): CompareCase[] {
  const { reach, ...withoutTarget } = one
  // `ono` learns the same model as its baseline, so a few steps give its speed-up.
  if (one.workload === 'seq2seq/multi30k') return [{ ...withoutTarget, until: { steps: 100 } }]
  if (one.seed === 1) return [one]
  if (one.fabric === 'mpi') return []
  // Asynchronous workers are scored after their run, so they cannot stop at a score.
  const canStop = findSystem(one.system).rung !== 'statistical'
  return [one.workload === 'lenet-5/mnist' && canStop ? { ...one, until: { metric: reach! } } : one]
}

function partOf({ system, workload }: Entry): string {
  const { kind } = findWorkload(workload)
  if (kind === 'deep') return workload === 'lenet-5/mnist' ? 'lenet' : 'networks'
  return kind === 'agent' ? 'agents' : system.family === 'automl' ? 'search' : 'classical'
}

/** The cases of an experiment for one seed, each in a group that starts with its id. */
export const casesOf = ({ id, cases }: Pick<Experiment, 'id' | 'cases'>, seed = 1): CompareCase[] =>
  (cases?.(seed) ?? []).map((one) => ({ ...one, group: one.group === undefined ? id : `${id}: ${one.group}` }))

/** A text that only equal cases share. */
export const identityOf = (one: CompareCase): string => JSON.stringify(Object.entries(one).toSorted(([a], [b]) => a.localeCompare(b)))

export const distinct = (cases: readonly CompareCase[]): CompareCase[] => groupBy(cases, identityOf).map(([first]) => first)

/** All cases of one seed come before the next seed, in shuffled order. */
export function seeded(cases: readonly CompareCase[], seeds: readonly number[]): CompareCase[] {
  return seeds.flatMap((seed) => Array.from(permutation(seed, 0, cases.length), (at) => ({ ...cases[at]!, seed })))
}

/** One system of each family with its baseline, and the first two cases of each experiment, all very small. */
function smokeCases(): CompareCase[] {
  const table = familyHeads().flatMap((system) => {
    const own = quickCase(system)
    const baseline = { ...quickCase(system, baselineOf({ system, workload: own.workload })), workers: 1 }
    return [baseline, own].map((one) => ({ ...one, group: tableGroup }))
  })
  const shrunk = (one: CompareCase): CompareCase => {
    const isAgent = findWorkload(one.workload).kind === 'agent'
    const { costs: _, ...train } = one.train ?? {}
    return { ...one, train, ...(isAgent ? { until: { steps: 500 } } : { rows: Math.min(one.rows ?? 1000, 1000), until: { steps: 8 } }) }
  }
  const points = [...experiments, simulator].flatMap((experiment) => casesOf(experiment).slice(0, 2).map(shrunk))
  return [...table, ...points].map((one) => ({ ...one, seed: 1 }))
}
