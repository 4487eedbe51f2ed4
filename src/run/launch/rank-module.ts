/**
 * The entry point of the workers, for networks and for systems with roles. The fabric loads this file by its URL. A job is plain data, so
 * the code of a role comes from a file of this package, or from a user's file that the job names or contains.
 */
import { fileURLToPath, pathToFileURL } from 'node:url'
import { ConfigError, errorToJSON } from '../../base/errors.ts'
import { placeRows } from '../../engine/rows/rank-rows.ts'
import type { RankModule, RankTask } from '../../fabric/launch.ts'
import { type AnySystem, isSystem } from '../../systems/define.ts'
import { statisticRole } from '../../systems/statistic-role.ts'
import type { RoleJob, TrainJob } from '../../engine/job/job.ts'
import { type RoleCode, waitFor } from '../../engine/roles/role.ts'
import { needsOnHost, runRoles } from '../../engine/roles/role-rank.ts'
import { rescueRoles } from '../../engine/roles/role-saver.ts'
import type { RankResult } from '../../engine/job/rank-result.ts'
import { saveFromMemory } from '../../engine/trainer/post-mortem.ts'
import { prepareTraining, runTraining, serveTraining } from '../../engine/trainer/train-rank.ts'
import { importWorkerFile, useSentCode, withHostAdvice } from '../../engine/job/worker-file.ts'
import { type AskDriver, DriverFiles } from '../../engine/checkpoint/driver-files.ts'
import { DiskFiles, useAccess } from '../../engine/checkpoint/folder-files.ts'
import { cleanHost } from '../../engine/checkpoint/rescue.ts'
import { askBlocking } from '../../fabric/launchers/blocking-question.ts'
import type { LaunchedJob } from './launch-job.ts'
import { askDriverWith } from '../../data/files/file-refs.ts'
import { receiveEncoders } from '../../data/preprocessing/embedding/sent-encoders.ts'

export const rankModule: RankModule<LaunchedJob, RankResult> = {
  async prepare(job, process) {
    if (job.attempt) cleanHost(job.attempt)
    if (job.kind === 'train') return await prepareTraining(job, process)
    using _ = useSentCode(job.code)
    return await placeRows(needsOnHost(job, process, await findRoles(job)), process)
  },
  *run(rank): RankTask<RankResult> {
    using _ = useFolders(rank.job, rank.job.attempt?.isLocal ? undefined : askBlocking, rank.emit)
    if (rank.job.kind === 'train') return yield* runTraining(rank as typeof rank & { job: TrainJob })
    const { code, encoders } = rank.job
    using _code = useSentCode(code)
    if (encoders?.size) askDriverWith((question) => askBlocking(question)())
    if (encoders) yield receiveEncoders(encoders)
    const roles = yield* waitFor(findRoles(rank.job))
    try {
      return yield* runRoles(rank as typeof rank & { job: RoleJob }, roles)
    } catch (error) {
      throw withHostAdvice(error, code)
    }
  },
  *serve(rank): RankTask {
    if (rank.job.kind === 'train') yield* serveTraining(rank as typeof rank & { job: TrainJob })
  },
  onPeerLost: async (job, process) => {
    const ask: AskDriver = (request) => {
      const reply = process.ask(request).catch((failure: unknown) => ({ error: errorToJSON(failure) }))
      return () => reply
    }
    using _ = useFolders(job, ask, process.emit)
    if (job.kind === 'train') await saveFromMemory(job, process)
    else await rescueRoles(job, process)
  },
}

function useFolders({ attempt }: LaunchedJob, ask: AskDriver | undefined, emit: (event: unknown) => void): Disposable | undefined {
  return attempt && useAccess({ attempt, files: attempt.isRemote && ask ? new DriverFiles(ask) : new DiskFiles(attempt), emit })
}

/** Loads the worker code that a job names. Only its file is loaded, because loading all systems takes longer than a short run. */
async function findRoles({ learner: name, program }: RoleJob): Promise<RoleCode> {
  const file = 'id' in name ? ownFile(name.file) : pathToFileURL(name.path)
  const module: Readonly<Record<string, unknown>> = await ('id' in name
    ? import(file.href)
    : importWorkerFile(name, 'fit: the learner’s file'))
  const system = 'id' in name ? systemsIn(module).find(({ id }) => id === name.id) : module[name.export]
  if (!isSystem(system) || system.kind === 'deep')
    throw new ConfigError(
      `fit: ${fileURLToPath(file)} — expected a system with worker code as its export ${'id' in name ? name.id : name.export}, got ${typeof system}`,
    )
  return system.kind === 'roles' ? system.code : statisticRole(system.learner, program)
}

/** Resolves a file of this package. @throws {ConfigError} if it is outside `systems/` */
function ownFile(file: string): URL {
  const folder = new URL('../../systems/', import.meta.url)
  const url = new URL(file, folder)
  if (url.href.startsWith(folder.href)) return url
  throw new ConfigError(`fit: ${file} is not a system of this package — expected a file below ${fileURLToPath(folder)}`)
}

/** The systems that a file exports, directly or in the table `systems`. */
function systemsIn(module: Readonly<Record<string, unknown>>): AnySystem[] {
  return [...Object.values(module), ...Object.values(module['systems'] ?? {})].filter(isSystem)
}
