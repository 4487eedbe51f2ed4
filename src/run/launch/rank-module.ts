/**
 * What ranks of this package run: training jobs, classical jobs and roles. The fabric loads this file by its own address; jobs are data, and worker code
 * (a learner, roles) comes from the one file of this package that has it, or from a file of the user's whose hash the job gives.
 * @packageDocumentation
 */
import { fileURLToPath } from 'node:url'
import { ConfigError } from '../../errors.ts'
import type { RankModule, RankTask } from '../../fabric/launch.ts'
import { type AnySystem, isSystem } from '../../systems/define.ts'
import type { CodeReference, Job, RoleJob, TrainJob } from '../../train/job/job.ts'
import type { RoleCode } from '../../train/roles/role.ts'
import { prepareRoles, runRoles } from '../../train/roles/role-rank.ts'
import type { RankResult } from '../../train/job/rank-result.ts'
import { saveFromMemory } from '../../train/trainer/post-mortem.ts'
import { prepareTraining, runTraining, serveTraining } from '../../train/trainer/train-rank.ts'
import { workerFile } from '../../train/job/worker-file.ts'

export const rankModule: RankModule<Job, RankResult> = {
  prepare: (job, process) => (job.kind === 'roles' ? prepareRoles(job, process, findRoles) : prepareTraining(job, process)),
  *run(rank): RankTask<RankResult> {
    if (rank.job.kind === 'roles') return yield* runRoles(rank as typeof rank & { job: RoleJob }, findRoles)
    return yield* runTraining(rank as typeof rank & { job: TrainJob })
  },
  *serve(rank): RankTask {
    if (rank.job.kind === 'train') yield* serveTraining(rank as typeof rank & { job: TrainJob })
  },
  onPeerLost: async (job, process, error) => {
    if (job.kind === 'train') saveFromMemory(job, process, error)
  },
}

/** The system that a job names. Only its file is loaded: all systems take longer than a short run. */
async function findRoles(name: CodeReference): Promise<RoleCode> {
  const file = 'id' in name ? ownFile(name.file) : workerFile(name, 'fit: the learner’s file')
  const module = (await import(file.href)) as Readonly<Record<string, unknown>>
  const system = 'id' in name ? systemsIn(module).find(({ id }) => id === name.id) : module[name.export]
  if (!isSystem(system) || system.kind === 'deep')
    throw new ConfigError(
      `fit: ${fileURLToPath(file)} — expected a system with worker code as its export ${'id' in name ? name.id : name.export}, got ${typeof system}`,
    )
  return system.code
}

/** A file of this package, below `systems/` and nowhere else. */
function ownFile(file: string): URL {
  const folder = new URL('../../systems/', import.meta.url)
  const url = new URL(file, folder)
  if (url.href.startsWith(folder.href)) return url
  throw new ConfigError(`fit: ${file} is no system of this package — expected a file below ${fileURLToPath(folder)}`)
}

/** Systems that a file exports, one by one or in the table `systems`. */
function systemsIn(module: Readonly<Record<string, unknown>>): AnySystem[] {
  return [...Object.values(module), ...Object.values(module['systems'] ?? {})].filter(isSystem)
}
