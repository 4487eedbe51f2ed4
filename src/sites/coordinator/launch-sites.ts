/** Runs a training at the sites, with the record, the restarts and the resume of any other run. */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { CheckpointError, errorToJSON, PeerLostError, ProtocolError, TuttiError } from '../../base/errors.ts'
import { writeFailure } from '../../base/files/replace-file.ts'
import { present } from '../../base/present.ts'
import { publishCheckpoint, readManifest, writeTensors } from '../../engine/checkpoint/checkpoint.ts'
import type { Job } from '../../engine/job/job.ts'
import type { RankResult } from '../../engine/job/rank-result.ts'
import type { RunRecord } from '../../engine/records/record.ts'
import type { State } from '../../engine/roles/role.ts'
import type { LaunchOptions } from '../../fabric/launch.ts'
import type { Launched } from '../../run/launch/assemble-record.ts'
import type { JobSpec } from '../../run/launch/job-planner.ts'
import { runJob } from '../../run/launch/run-job.ts'
import type { KeptModels } from '../../run/launch/run-recorder.ts'
import { checkpointSpec } from '../../run/options/checkpoint-spec.ts'
import { type RunEvent, tell } from '../../run/options/events.ts'
import type { RunOptions } from '../../run/options/spec.ts'
import { headOf } from '../../stored/format.ts'
import { groupRunFormat } from '../../stored/group.ts'
import { decode, encode } from '../link/codec.ts'
import { newToken } from '../link/identity.ts'
import type { Done } from '../link/messages.ts'
import { hashOfRequest, type Place, planRequest } from '../shared/plan-request.ts'
import { type RequestFor, request as anyRequest } from '../shared/request.ts'
import { gather, type Patience, siteNames } from './gather.ts'
import type { Hub } from './hub.ts'
import { defaultsOf, type RunState, savedState } from './site-defaults.ts'

/** The options of a run that apply at the coordinator. */
export type RecordSpec = Pick<JobSpec, 'out' | 'resume' | 'overwrite' | 'restarts' | 'timeoutMs'>

/**
 * @param local - Rows with the columns of the preprocessed ones, and the network, if there is one
 * @param modelsOf - Builds the files of the run folder from the learned arrays
 */
export async function runAtSites(
  hub: Hub,
  given: RequestFor<'train'>,
  local: Pick<Place, 'rows' | 'network'> & { readonly spec: RecordSpec; readonly patience: Patience },
  options: RunOptions,
  modelsOf?: (state: State) => KeptModels,
): Promise<{ readonly record: RunRecord; readonly state: State }> {
  const { spec, patience, ...place } = local
  // A request that the sites would refuse fails here, with the same words.
  const request = decode(anyRequest, encode(given)) as RequestFor<'train'>
  const hash = hashOfRequest(request)
  const { system, ...planned } = await planRequest(request, { ...place, names: siteNames(hub), rank: undefined, hash })
  // The memory and the traffic of this machine say nothing about the sites.
  const described = { ...planned.described, memoryBytes: 0, rowBytes: 0, bytesPerStep: 0, expectedSeconds: 0 }
  const plan = { ...planned, described, system: { ...system, recovery: { state: 'checkpoint' } } as const }
  const earlier = checkpointSpec(spec).checkpoint?.resume
  const saved = earlier === undefined ? undefined : readManifest(earlier)
  if (saved && saved.programHash !== hash)
    throw new CheckpointError(
      `resume: ${spec.resume} was written for other options, sites or rows — expected the same (or start a new run)`,
    )
  const runState = { run: savedState(spec.resume)?.run ?? newToken(), defaults: defaultsOf(spec.resume) }
  const waiting: Patience = {
    signal: options.signal ?? patience.signal,
    timeoutMs: spec.timeoutMs ?? patience.timeoutMs,
    onNote: (message) => (options.onEvent ? tell({ type: 'waiting', message }, options) : patience.onNote(message)),
  }
  const launch = (attempt: LaunchOptions<Job>) =>
    launchAttempt(attempt, { hub, request, patience: waiting, runState, hash, steps: plan.described.steps })
  const models = ([first]: Launched['results'], hasFailed: boolean) => (hasFailed ? {} : (modelsOf?.(first?.state ?? {}) ?? {}))
  const { record, results } = await runJob(spec, { ...options, launch }, async () => plan, models)
  return { record, state: results[0]?.state ?? {} }
}

/** The values that all attempts of a training share. */
interface SiteRun {
  readonly hub: Hub
  readonly request: RequestFor<'train'>
  readonly patience: Patience
  readonly runState: RunState
  readonly hash: string
  readonly steps: number
}

/** Carries out one attempt. The checkpoint of the coordinator has no arrays. It names the step that all sites have saved. */
async function launchAttempt({ job: { checkpoint }, onEvent, signal }: LaunchOptions<Job>, shared: SiteRun): Promise<Launched> {
  const { hub, request, patience, runState, hash, steps } = shared
  const names = siteNames(hub)
  const emit = (event: RunEvent): void => onEvent?.(event, 0)
  const manifestPath = checkpoint?.resume && join(checkpoint.resume, 'latest.json')
  let step = manifestPath && existsSync(manifestPath) ? readManifest(checkpoint.resume!).step : 0
  const sent = { bytes: names.map(() => 0), sums: 0 }
  const launched = (done: readonly Done[]): Launched => ({
    results: names.map((_, rank) => done[rank] && resultOf(done, rank)),
    usage: names.map((host, rank) => ({ host, pid: 0, ...usageOf(done[rank]) })),
    // The coordinator is not a worker, so both ends of a link name the site.
    traffic: sent.bytes.map((bytes, rank) => ({
      links: [{ from: rank, to: rank, phase: 'sum', bytes, messages: sent.sums }],
      phases: { sum: { rounds: sent.sums, operations: sent.sums, waitSeconds: done[rank]?.usage?.exchangeSeconds ?? 0 } },
    })),
    ...{ lost: [], rankErrors: [] },
  })
  try {
    const done = await gather(hub, request, {
      ...{ ...patience, signal, run: runState.run, step },
      onProgress({ type, value, ...moment }) {
        step = moment.step
        emit(type === 'step' ? { type, ...moment, steps, loss: value } : { type, ...moment, split: 'train', metric: value })
      },
      onSaved(savedStep) {
        if (!checkpoint) return
        const error = writeFailure(() => {
          writeTensors(checkpoint.dir, savedStep, undefined, {})
          publishCheckpoint(checkpoint.dir, {
            step: savedStep,
            worldSize: names.length,
            programHash: hash,
            perRank: false,
            state: { ...headOf(groupRunFormat), ...runState },
          })
        })
        emit(
          error
            ? { type: 'unsaved', what: 'checkpoint', step: savedStep, error: error.toJSON() }
            : { type: 'checkpoint', step: savedStep, dir: checkpoint.dir },
        )
      },
      onTotal(_, bytes) {
        sent.sums++
        for (const [rank, size] of bytes.entries()) sent.bytes[rank]! += size
      },
    })
    if (!done[0]?.state || done.some(({ usage }) => !usage)) throw new ProtocolError('sites: a site has ended without its result')
    // The sites have removed their checkpoints.
    if (checkpoint && !done[0].usage?.interrupted) rmSync(checkpoint.dir, { recursive: true, force: true })
    return launched(done)
  } catch (error) {
    const details = error instanceof TuttiError ? error.details : {}
    const lacksStep = error instanceof CheckpointError && manifestPath !== undefined && existsSync(manifestPath)
    if (lacksStep) rmSync(manifestPath)
    const hosts = (lacksStep ? [details['site']] : error instanceof PeerLostError && details['lostSites']) as string[] | undefined
    const loss = hosts && { ranks: hosts.map((name) => names.indexOf(name)), hosts, silentHosts: [], step, at: performance.now() }
    const cause = lacksStep ? `site ${details['site']} has other rows or no checkpoint` : undefined
    return { ...launched([]), error: errorToJSON(error), ...(loss && { loss: { ...loss, ...present({ cause }) } }) }
  }
}

const usageOf = (done: Done | undefined) => ({ cpuSeconds: done?.usage?.cpuSeconds ?? 0, peakRssBytes: done?.usage?.peakRssBytes ?? 0 })

function resultOf(all: readonly Done[], rank: number): RankResult {
  const { usage, state } = all[rank]!
  const { cpuSeconds: _, peakRssBytes: __, ...times } = usage!
  // The record names the weakest guarantee of any site.
  const [privacy] = all.flatMap((each) => each.privacy ?? []).sort((a, b) => b.epsilon - a.epsilon)
  const unit = all.every((each) => each.privacy?.unit === 'person') ? 'person' : 'row'
  return {
    ...times,
    stepTimes: [],
    trace: [],
    ...present({ state }),
    facts: privacy ? { privacy: { ...privacy, isSeeded: false, unit } } : {},
  }
}
