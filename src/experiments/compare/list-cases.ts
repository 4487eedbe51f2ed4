/** Turns the lists of a spec into single cases. */
import { ConfigError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { findSystem } from '../../systems/index.ts'
import { findWorkload } from '../workloads/index.ts'
import { defaultSystems } from '../workloads/workload.ts'
import { ownTask, type OwnTask } from './case-workload.ts'
import type { CompareCase, CompareSpec, SystemVariant } from './spec.ts'
import { accessOf } from '../../fabric/hosts/host-access.ts'
import { fabricOf } from '../../fabric/host-choice.ts'
import { expectedWorkers } from '../../run/launch/check-hosts-of.ts'

type Listed = NonNullable<CompareSpec['systems']>[number]

const variantOf = (listed: Listed): Pick<CompareCase, 'system' | 'systemOptions'> =>
  typeof listed === 'object' && listed !== null && 'system' in listed ? (listed as SystemVariant) : { system: listed }

const isSolo = (listed: Listed): boolean => findSystem(variantOf(listed).system).isSerial === true

/** The user's dataset and model, if the spec has them. @throws {ConfigError} if it also names workloads */
export function ownTaskOf({ data, model, systems = defaultSystems, workloads, cases }: CompareSpec): OwnTask | undefined {
  if (data === undefined && model !== undefined) throw new ConfigError('compare: a model needs rows — expected data, too')
  if (data === undefined) return undefined
  if (workloads ?? cases) throw new ConfigError('compare: data replaces the workloads — expected either data, or workloads or cases')
  const found = systems.map((listed) => findSystem(variantOf(listed).system))
  return ownTask(data, model, found)
}

/** The runs of a spec. Those with its faults come last. @throws {ConfigError} if the faults fit no run */
export function casesOf(spec: CompareSpec, own?: OwnTask): CompareCase[] {
  const { faults = [], forecast } = spec
  const cases = combinationsOf(spec, own).map((one) => ({ ...present({ forecast }), ...one }))
  if (faults.length === 0) return cases
  const highest = Math.max(1, ...faults.map((fault) => fault?.rank || 0))
  const faulty = cases.filter((one) => !one.faults && one.workers > highest).map((one) => ({ ...one, faults }))
  if (faulty.length === 0) throw new ConfigError(`compare: the faults fit no run — expected one with at least ${highest + 1} workers`)
  return [...cases, ...faulty]
}

export const defaultFabric = ({ forecast, hosts }: CompareSpec): CompareCase['fabric'] => (forecast ? 'virtual' : fabricOf({ hosts }))

/** Whether a comparison has hosts, but names no fabric. Its runs then spread their workers over the hosts. */
export const leavesFabricToHosts = (spec: CompareSpec): boolean => !(spec.fabrics ?? spec.cases) && defaultFabric(spec) === 'mpi'

/** With one worker, all real fabrics are alike, so one run is enough. Simulated times need their own baseline. */
function fabricsFor(workers: number, spec: CompareSpec): CompareCase['fabric'][] {
  const { fabrics = [defaultFabric(spec)] } = spec
  return [...new Set(fabrics.map((fabric) => (workers > 1 || fabric === 'virtual' ? fabric : 'threads')))]
}

function defaultWorkers(spec: CompareSpec): number[] {
  return [1, leavesFabricToHosts(spec) ? Math.max(2, expectedWorkers({ hosts: spec.hosts!, ...accessOf(spec) })!) : 2]
}

/** The systems of a workload, each with its numbers of workers. */
function contenders(spec: CompareSpec, systems: readonly Listed[]): Pick<CompareCase, 'system' | 'systemOptions' | 'workers'>[] {
  const counts = [...new Set(spec.workers ?? defaultWorkers(spec))]
  return (spec.systems?.some(isSolo) ? [...new Set([1, ...counts])] : counts).flatMap((workers) =>
    [...new Set(systems)]
      // `solo` is the baseline, so it runs once with one worker, even if `workers` does not contain 1.
      .filter((listed) => (isSolo(listed) ? workers === 1 : counts.includes(workers)))
      .map((listed) => ({ ...variantOf(listed), workers })),
  )
}

/** Lists every combination of the lists in a spec once. */
function combinationsOf(spec: CompareSpec, own: OwnTask | undefined): CompareCase[] {
  const seeds = Array.from({ length: spec.repeat ?? 1 }, (_, n) => n + 1)
  if (spec.cases) return spec.cases.flatMap((one) => seeds.map((seed) => ({ seed, ...one })))
  const { until, threadsPerProcess: threads, fabrics = [] } = spec
  if (threads !== undefined && !fabrics.includes('hybrid') && !fabrics.includes('virtual'))
    throw new ConfigError('compare: threadsPerProcess applies to no run — expected the fabric hybrid or virtual')
  const cases: CompareCase[] = []
  for (const workload of own ? [own.id] : new Set(spec.workloads)) {
    const chosen = contenders(spec, spec.systems ?? (own ? defaultSystems : findWorkload(workload).defaultSystems))
    for (const rows of new Set((spec.rows ?? ['all']).map((size) => (size === 'all' ? undefined : size))))
      for (const seed of seeds)
        for (const one of chosen)
          for (const fabric of fabricsFor(one.workers, spec)) {
            const threadsPerProcess = threads && (fabric === 'hybrid' || fabric === 'virtual') ? Math.min(threads, one.workers) : undefined
            cases.push({ workload, ...one, fabric, seed, ...present({ rows, until, threadsPerProcess }) })
          }
  }
  if (cases.length === 0) throw new ConfigError('compare: nothing to compare — expected at least one workload (tutti workloads lists them)')
  return cases
}
