/** Builds the job of a system with roles. `fit`, `train`, agents and streams each say what they need, and all get their job here. */
import { ConfigError } from '../base/errors.ts'
import { packageVersion } from '../base/files/versions.ts'
import type { Dataset } from '../data/dataset.ts'
import { lazyOf } from '../data/disk/lazy-tensor.ts'
import type { JobRows, RoleJob } from '../engine/job/job.ts'
import { learningHash } from '../engine/program/learning-hash.ts'
import { programHash } from '../engine/program/program.ts'
import { roleNeeds, shapeOf, withReplacedRanks } from '../engine/roles/role-rank.ts'
import { noData } from '../engine/rows/data-reference.ts'
import { largestBlock, noRows, rowBytesOf } from '../engine/rows/row-plan.ts'
import { readsOnDemand } from '../engine/rows/split-reader.ts'
import { type ClassicalSystem, codeOf } from '../systems/define.ts'
import { expectedSeconds } from './launch/expected-time.ts'
import { planMemory } from './launch/plan-memory.ts'
import type { Described } from './launch/run-config.ts'
import { rowOrderOf } from './launch/same-rows.ts'
import type { Spread } from './launch/spread.ts'
import { checkpointSpec } from './options/checkpoint-spec.ts'
import type { SpreadOptions } from './options/spec.ts'
import { learnerReference } from './user-code/system-reference.ts'
import { resumedManifest } from './resumed-options.ts'
import { roleFingerprint } from './role-fingerprint.ts'

/** The needs of a caller. `options` are those of the system, with their defaults. */
export interface RoleRequest
  extends Pick<RoleJob, 'options' | 'input' | 'maxSteps'>,
    Partial<Pick<RoleJob, 'program' | 'judged' | 'stopAt' | 'remembered' | 'omitsRows' | 'virtualSecondsPerRow' | 'driverPlan'>> {
  readonly spread: Spread
  /** The dataset that the workers load (default: none). */
  readonly rows?: JobRows | undefined
  /** The part of `input` that a checkpoint must match (default: all of it). */
  readonly matched?: object
  /** The facts for the record that only the caller knows. */
  readonly described: Pick<Described, 'workload' | 'samplesPerStep' | 'options'> & Partial<Described>
}

/** Everything that is decided before the workers start. */
export interface RolePlan {
  readonly system: ClassicalSystem
  readonly job: RoleJob
  readonly described: Described
}

/** The feature values that a worker processes per second on `virtual`, if its role states costs per row. */
const virtualElementsPerSecond = 1e9

/** A rough number of floating-point operations per feature value, for the expected time of a statistic system. */
const flopsPerElement = 20

/** The memory that all copies of one row's label take until they reach the driver, in bytes. */
const labelBytes = 8

/** @throws {ConfigError} if the input is incomplete; {@link MemoryError} if the run does not fit */
export async function planRoles(
  system: ClassicalSystem,
  spec: SpreadOptions & { readonly data?: Dataset; readonly checkpointEverySeconds?: number },
  request: RoleRequest,
): Promise<RolePlan> {
  const { spread, rows: assigned, matched = request.input, described, ...work } = request
  const { options, input, program, maxSteps: steps } = work
  const { workers: p } = spread
  const { data, rows: plan } = assigned ?? { data: noData, rows: noRows(p) }
  const absent = system.input?.required.find((name) => Reflect.get(input, name) === undefined)
  if (absent) throw new ConfigError(`${system.id}: the input has no ${absent} — expected fit({ input: { ${absent}: … } })`)
  const code = codeOf(system)
  const hasCompanion = getsCompanion(system, request, spec.resume)
  const worldSize = p + Number(hasCompanion)
  const planned: RoleJob = {
    kind: 'roles',
    version: packageVersion(),
    seed: spec.seed ?? 1,
    data,
    rows: plan,
    learner: await learnerReference(system),
    virtualSecondsPerRow: plan.width / virtualElementsPerSecond,
    mayLose: code.mayLose === true,
    ...(hasCompanion && { hasCompanion }),
    reproducible: spec.reproducible === true,
    ...work,
    ...checkpointSpec(spec),
    ...(program
      ? { programHash: programHash(program), learns: learningHash(program) }
      : roleFingerprint(system, { ...work, matched }, plan, spec.resume)),
  }
  const hasBackend = system.learns === 'network'
  const takesPasses = hasBackend ? undefined : code.takesPasses
  const { job, ...memory } = planMemory({
    job: withReplacedRanks(planned, code, worldSize),
    system: system.id,
    spread,
    hasBackend,
    takesPasses,
    heapBytes: (each) =>
      largestBlock(each.rows) *
      ((system.learns === 'centres' && !each.omitsRows ? labelBytes : 0) + (readsOnDemand(each) ? rowBytesOf(each.rows) : 0)),
    prefersPasses:
      takesPasses === 'once'
        ? lazyOf(spec.data?.features) !== undefined
        : takesPasses === 'shuffled' && rowOrderOf(spec.resume).inPasses === true,
    needsOf: (each, process) => roleNeeds(each, process, code),
  })
  const { network, faults } = spec
  const length = code.statisticLength?.(shapeOf(planned, worldSize)) ?? 0
  return {
    system,
    job,
    described: {
      system: system.id,
      systemOptions: options,
      spread,
      rows: plan.rows,
      metric: code.metric,
      steps,
      // `expectedSeconds` is left out for other systems, because each role decides how much a step computes.
      ...(program && { expectedSeconds: expectedSeconds(steps, flopsPerElement * plan.rows * plan.width, spread) }),
      bytesPerStep: (2 * 8 * length * (p - 1)) / p,
      ...memory,
      ...described,
      options: { ...described.options, ...(network && { network }), ...(faults && { faults }) },
    },
  }
}

/** @throws {ConfigError} if the system asks for a companion, which would have no rows */
function getsCompanion(system: ClassicalSystem, { spread, options }: RoleRequest, resume: string | undefined): boolean {
  const code = codeOf(system)
  if (code.hasCompanion !== undefined && typeof code.hasCompanion !== 'function')
    throw new ConfigError(`${system.id}: invalid hasCompanion — expected a function such as () => true, got ${String(code.hasCompanion)}`)
  if (!code.hasCompanion?.(options)) return false
  const rows = code.rowsOf?.(options) ?? code.rows ?? 'own'
  if (!['all', 'splits', 'none'].includes(rows))
    throw new ConfigError(`${system.id}: a companion has no rows of its own — expected rows: 'all', 'splits' or 'none', got '${rows}'`)
  if (spread.workers === 1 || spread.fabric === 'sites') return false
  const saved = code.stateFrom ? undefined : resumedManifest(resume)
  // If each rank has saved its own state in a run without a companion, the run must continue without one.
  return !saved?.perRank || saved.files.length > saved.worldSize
}
