/** Runs a system of roles on a fabric: counts the memory, creates a {@link Site} for each rank, runs its role, and returns the result. */
import { openWorkerDevice } from '../device/open-worker-device.ts'
import { blockRange } from '../../base/block-range.ts'
import { ConfigError } from '../../base/errors.ts'
import type { ProcessInfo, RankEnvironment, RankTask } from '../../fabric/launch.ts'
import { kernelsFor } from '../../base/kernels/load.ts'
import type { Handle } from '../../base/memory/handle.ts'
import { machineMemory } from '../../base/memory/machine.ts'
import { Region } from '../../base/memory/region.ts'
import type { Segment } from '../../base/memory/segment.ts'
import { rng, word } from '../../base/rng.ts'
import { type Allocate, countBytes } from '../../base/memory/allocate.ts'
import type { RoleJob } from '../job/job.ts'
import { attachRows, type PlacedInfo, placedRange } from '../rows/rank-rows.ts'
import { copiedOfRows, copiedState, type RankResult } from '../job/rank-result.ts'
import { RoleClock } from './role-clock.ts'
import { rowReader } from './row-stream.ts'
import { RoleSaver } from './role-saver.ts'
import { type Outcome, type Place, type Role, type RoleCode, type RoleShape, type Site, waitFor, type Task } from './role.ts'
import { largestBlock, type RowBlock } from '../rows/row-plan.ts'
import { layOutProcess, type NeededRows, type ProcessNeeds } from '../rows/row-layout.ts'
import { noSplits, readsOnDemand, splitReader } from '../rows/split-reader.ts'
import { noMessages, siteMessages } from './site-messages.ts'
import { siteProgress } from './site-progress.ts'
import { siteSums, stagingBytes } from './site-sums.ts'

/** The random streams that seed the generators of each step, and those of a replacement. */
const [stepStream, lifeStream] = [999, 998]

/** With arrays that only save time, a job may take this share of the free memory of a host. */
const spareShare = 0.7

/** The memory that one process needs for a job. */
export function roleNeeds(job: RoleJob, process: Pick<ProcessInfo, 'ranks' | 'worldSize'>, code: RoleCode): ProcessNeeds {
  const shape = shapeOf(job, process.worldSize)
  const layOutBytes = countBytes((allocate) => code.layOut?.(shape, allocate))
  const bytesPerRank = countBytes((allocate) => layOutBuffers(code, shape, allocate))
  const sharedBytes = countBytes((allocate) => code.layOutShared?.(shape, allocate))
  const { judged } = job
  const sets = { ...ownRows(job, process, code), ...(judged && { judged }) }
  const stagingBytes = process.ranks.map(() => layOutBytes)
  const keepsNumbers = code.takesPasses === undefined && job.rows.generator === undefined && !readsOnDemand(job)
  return { what: job.rows.name, sets, stagingBytes, sharedBytes, bytesPerRank, keepsNumbers }
}

/** Like {@link roleNeeds}, but without the arrays that only save time if this host has too little memory for them. */
export function needsOnHost(job: RoleJob, process: ProcessInfo, code: RoleCode): ProcessNeeds {
  const needs = roleNeeds(job, process, code)
  if (!job.hasSpareMemory) return needs
  const hostBytes = (layOutProcess(needs).usedBytes * process.ranksOnHost) / process.ranks.length
  return hostBytes <= spareShare * machineMemory().freeBytes ? needs : roleNeeds({ ...job, hasSpareMemory: false }, process, code)
}

/** The shape for which {@link needsOnHost} has reserved these bytes. */
function shapeWithin(bytes: number, shape: RoleShape, code: RoleCode): RoleShape {
  const isReduced = shape.hasSpareMemory && countBytes((allocate) => code.layOut?.(shape, allocate)) > bytes
  return isReduced ? { ...shape, hasSpareMemory: false } : shape
}

/** The rows that a process loads: one set `own` for all its ranks, or one set `own RANK` for each rank's columns. */
function ownRows(job: RoleJob, { ranks, worldSize }: Pick<ProcessInfo, 'ranks' | 'worldSize'>, code: RoleCode): Record<string, NeededRows> {
  const { needs, generator, width } = job.rows
  if (needs === 'columns')
    return Object.fromEntries(ranks.map((rank) => [`own ${rank}`, { ...job, ranks: [rank], columns: blockRange(width, worldSize, rank) }]))
  if (generator || readsOnDemand(job)) return { own: { ...job, ranks: [] } }
  const needsAll = ((needs ?? code.rows) === 'all' && !job.rows.owners) || needs === 'stream' || needs === 'splits'
  return { own: needsAll || job.hasCompanion ? job : { ...job, ranks } }
}

/** Runs the role of one rank. */
export function* runRoles(rank: RankEnvironment<RoleJob>, code: RoleCode): RankTask<RankResult> {
  const { job, worldSize, comm, meet } = rank
  const info = rank.info as PlacedInfo<{ own: unknown; judged?: unknown; [columns: `own ${number}`]: unknown }>
  const segment = rank.segments.data as Segment
  const data = attachRows(info.held[`own ${rank.rank}`] ?? info.held.own, segment, rank.rank)
  const { byteOffset, length } = info.staging[rank.rank] as Handle
  const shape = shapeWithin(length, shapeOf(job, worldSize), code)
  if (rank.life > 0) new Uint8Array(segment.buffer, byteOffset, length).fill(0)
  const region = new Region(segment, byteOffset, length, `staging of rank ${rank.rank}`)
  const { outbox, staging, requests, summed } = layOutBuffers(code, shape, (...of) => rank.allocate(...of))
  const clock = new RoleClock(rank, job.maxSteps)
  const saver = new RoleSaver(job, code, rank, clock)
  const post = outbox.length > 0 ? comm.openPost(outbox) : undefined
  const { reached, end, ...progress } = siteProgress(rank, code, { ...shape, rows: data.rows }, requests, summed, clock, saver)
  let patienceSeconds: number | undefined
  const facts = {}
  const blocks = job.hasCompanion ? [...job.rows.blocks, { start: shape.rows, end: shape.rows, weight: 0 }] : job.rows.blocks
  // Rank 0 may be a server that computes nothing.
  const device = yield* openWorkerDevice(rank, job.driverPlan, rank.rank === worldSize - 1)
  const site: Site = {
    device,
    ...shape,
    ...placeOf(rank, code, shape, clock),
    ...(post ? siteMessages(rank, post, clock) : noMessages),
    ...siteSums(rank, staging, clock),
    ...progress,
    data,
    judged: info.held.judged && job.judged && { ...attachRows(info.held.judged, segment, rank.rank), split: job.judged.split },
    range: placedRange(blocks[rank.rank] as RowBlock, data),
    countTraffic: (transfer, phase) => clock.pause(() => rank.transfer([transfer], phase)),
    blocks,
    columns: job.rows.needs === 'columns' ? blockRange(shape.width, worldSize, rank.rank) : { start: 0, end: shape.width },
    readRows: rowReader(job.rows, data),
    readSplit: job.rows.needs === 'splits' ? yield* waitFor(splitReader(job, data)) : noSplits,
    leaveStragglers() {
      patienceSeconds = 1
    },
    addToSummary: (more) => void Object.assign(facts, more),
    categories: job.rows.categories?.map((words) => words?.length ?? 0) ?? [],
    askDriver: (question) => clock.offClock('driver', waitFor(rank.ask(question))),
    memory: code.layOut?.(shape, (...of) => region.allocate(...of)),
    kernels: kernelsFor(segment),
    inPlace: meet && {
      stride: (info.staging[1] as Handle).byteOffset - (info.staging[0] as Handle).byteOffset,
      meet(bytes, messages) {
        const from = rank.now()
        meet(bytes, messages).wait()
        clock.bookWait(from)
      },
    },
    shared: { memory: code.layOutShared?.(shape, (...of) => rank.shared(...of)), kernels: kernelsFor(rank.segment) },
  }
  yield comm.agree(`${job.version} ${job.programHash} ${job.data.hash}`)
  clock.start()
  const role = roleNamed(code, site.role)(site) as Task<Outcome | undefined>
  const outcome = (yield* rank.isVirtual ? clock.pausingAtPromises(role) : role) as Outcome | undefined
  clock.charge()
  const times = clock.times()
  yield* end()
  if (post) yield post.leave(patienceSeconds)
  if (patienceSeconds) for (const straggler of site.lost) rank.dismiss(straggler)
  return {
    ...reached(),
    ...times,
    idleSeconds: clock.idleSeconds,
    savingSeconds: saver.checkpoints.savingSeconds,
    ...(rank.rank === 0 && outcome?.state ? { state: copiedState(outcome.state) } : {}),
    device: device?.mirror.log.summary,
    facts: { ...facts, ...(outcome?.privacy && { privacy: outcome.privacy }) },
    ...(outcome?.ofRows && !job.omitsRows ? { ofRows: copiedOfRows(outcome.ofRows) } : {}),
  }
}

/** Allocates the buffers for communication, in the communicator's segment. */
function layOutBuffers(code: RoleCode, shape: RoleShape, allocate: Allocate) {
  return {
    outbox: allocate('uint8', shape.owners || code.sendsMessages?.(shape) === false ? 0 : (code.outboxBytes ?? 2 ** 20), 'outbox'),
    staging: allocate('uint8', stagingBytes, 'staging of sums'),
    requests: allocate('int32', 2, 'requests'),
    summed: allocate('float64', (code.statisticLength?.(shape) ?? 0) + 2, 'statistic'),
  }
}

function placeOf(rank: RankEnvironment<RoleJob>, code: RoleCode, shape: RoleShape, clock: RoleClock): Place {
  const { seed } = rank.job
  const seedOf = (step?: number): number => (step === undefined ? seed : word(seed, stepStream, step, 0))
  const ownSeed = (step?: number): number => (rank.life === 0 ? seedOf(step) : word(seedOf(step), lifeStream, rank.life, 0))
  const roles = rolesOf(code, shape)
  return {
    rank: rank.rank,
    role: roles[rank.rank] as string,
    life: rank.life,
    ranksOf: (role) => [...roles.keys()].filter((each) => roles[each] === role),
    seed,
    reproducible: rank.job.reproducible === true,
    rng: (purpose, step) => rng(ownSeed(step), 1000 + purpose * 4096 + rank.rank),
    sharedRng: (purpose, step) => rng(seedOf(step), 1000 + purpose * 4096 + 4095),
    now: () => rank.now(),
    advance: (seconds) => clock.advance(seconds),
    secondsPerRow: rank.job.virtualSecondsPerRow,
  }
}

/** The role of each rank. */
function rolesOf(code: RoleCode, shape: RoleShape): string[] {
  const [first = ''] = Object.keys(code.roles)
  return Array.from({ length: shape.worldSize }, (_, rank) => code.roleOf?.(rank, shape) ?? first)
}

/** Adds to a job the ranks whose workers are replaced if they fail. */
export function withReplacedRanks(job: RoleJob, code: RoleCode, worldSize: number): RoleJob {
  const { replaces: names } = code
  if (names === undefined) return job
  const replaces = rolesOf(code, shapeOf(job, worldSize)).flatMap((role, rank) => (rank > 0 && names.includes(role) ? [rank] : []))
  return replaces.length === 0 ? job : { ...job, replaces }
}

function roleNamed({ roles }: RoleCode, name: string): Role {
  const role = roles[name]
  if (role !== undefined) return role
  throw new ConfigError(`roles: roleOf returned an unknown role '${name}' — expected one of ${Object.keys(roles).join(', ')}`)
}

/** The sizes of a job, which are known before its rows are loaded. */
export function shapeOf(job: Pick<RoleJob, 'rows' | 'maxSteps' | 'options' | 'input' | 'hasSpareMemory'>, worldSize: number): RoleShape {
  const { rows: plan, maxSteps, options, input } = job
  const { rows, width, classes = [], entries, featureDtype } = plan
  return {
    rows,
    width,
    classes: classes.length,
    worldSize,
    maxSteps,
    options,
    input,
    ownRows: largestBlock(plan),
    isSparse: entries !== undefined,
    featureDtype,
    windowRows: plan.windowRows,
    ...(job.hasSpareMemory && { hasSpareMemory: true }),
    ...(plan.owners && { owners: plan.owners }),
  }
}
