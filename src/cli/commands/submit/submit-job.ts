import { join, resolve } from 'node:path'
import { ConfigError } from '../../../base/errors.ts'
import { replaceFile } from '../../../base/files/replace-file.ts'
import { joinWords } from '../../../base/text/format.ts'
import { usesMpi } from '../../../fabric/launch.ts'
import { defaultSystem, systemForHosts } from '../../../systems/default-system.ts'
import type { CheckedCommand } from '../../background/checked-command.ts'
import { claimFolder, nextCommands } from '../../background/run-state.ts'
import { callSlurm } from '../../background/slurm.ts'
import { refuseAddresses } from '../../files/command-paths.ts'
import { jobScriptFile } from '../../files/record-folder.ts'
import type { RunSettings } from '../../options/run-options.ts'
import type { CommandContext } from '../../terminal/context.ts'
import { checkTable } from './check-table.ts'
import { jobScript } from './job-script.ts'
import { type JobSize, logOptions, maySpanNodes, sbatchOptions } from './sbatch-options.ts'

export interface SubmitFlags extends JobSize {
  readonly print?: boolean
}

/** `tutti run` also reports the default systems of its workload. */
type CheckedSettings = RunSettings & { readonly defaultSystems?: readonly [string, string] }

/** The commands that can resume by themselves. */
const resumable = ['fit', 'run', 'stream']

/** Runs `tutti submit`. */
export async function submitJob(
  typed: readonly string[],
  forSbatch: readonly string[],
  flags: SubmitFlags,
  { output, check }: CommandContext,
): Promise<void> {
  const args = typed[0] === 'tutti' ? typed.slice(1) : typed
  const [name = 'nothing'] = args
  refuseAddresses('submit', 'input', name)
  if (!resumable.includes(name))
    throw new ConfigError(`submit: unknown command — expected fit, run or stream after --, got ${name} (start others with sbatch)`)
  const options = sbatchOptions(name, flags, forSbatch)
  const checked = await check?.(args)
  // The run has finished earlier, and the command has said so.
  if (!checked) return
  const settings = checked.settings as CheckedSettings
  const [resuming, spreading] = [resumeFlags(checked), workerFlags(settings, flags, maySpanNodes(flags, options))]
  // The added flags may conflict with the user's, and the default folder is named after the system, which depends on the workers.
  const spread = (await check?.(args.toSpliced(1, 0, ...spreading))) ?? checked
  const { dir } = spread
  await checkTable(settings, output)
  const { text, secrets, omitted } = jobScript(dir, spread.argumentsWith(args, [...resuming, ...spreading]), options)
  if (flags.print) {
    if (omitted.length > 0) output.note(`pass ${joinWords(omitted)} to sbatch yourself, because the script has only plain options`)
    return output.json ? output.result({ dir: resolve(dir), text }, () => '') : output.print(text.trimEnd())
  }

  // Without Slurm, this fails before a folder is created.
  await callSlurm('sbatch', ['--version'])
  const folder = await claimFolder(dir)
  const script = join(dir, jobScriptFile)
  replaceFile(script, Buffer.from(text))
  const words = [...options.flat(), '--parsable', ...logOptions(resolve(folder.logOf('stderr'))), resolve(script)]
  const answer = await callSlurm('sbatch', words, { ...process.env, ...secrets })
  const [, id, cluster] = /^(\d+)(?:;(\S+))?$/m.exec(answer) ?? []
  if (id === undefined)
    throw new ConfigError(`submit: sbatch has named no job — expected its number, got '${answer}' (look for it with squeue)`)
  folder.write('job', { id, cluster })
  output.result(
    { dir: resolve(dir), status: 'queued', job: id, script: resolve(script) },
    () => `submitted job ${id}\nscript    ${script}\n${nextCommands(dir)}`,
  )
}

/** Every start of the job runs the same command, so that command must continue its own work. */
function resumeFlags({ command, dir }: CheckedCommand): string[] {
  const { force, detach, resume, resumeOrStart } = command.opts()
  if (detach) throw new ConfigError('submit: --detach does not apply, because a job runs in the background (leave it out)')
  if (force) throw new ConfigError('submit: --force would overwrite the run at each start of the job (remove the folder, or change --out)')
  if (typeof resume === 'string' && resume !== 'auto' && resolve(resume) !== resolve(dir))
    throw new ConfigError(
      `submit: each start of the job would resume ${resume} again (copy that folder, and resume the copy without --out)`,
    )
  return resume === undefined && !resumeOrStart ? ['--resume-or-start'] : []
}

/** Lets the run use all nodes of the job, and continue without a lost one. The user's own settings stay. */
function workerFlags(settings: CheckedSettings, { nodes = 1 }: JobSize, maySpan: boolean): string[] {
  const { fabric = maySpan ? 'mpi' : 'threads', workers, minWorkers, restarts } = settings
  if ('group' in settings) throw new ConfigError('submit: --group does not apply, because the sites are the workers (use --detach)')
  if (nodes > 1 && !usesMpi(fabric))
    throw new ConfigError(`submit: the run would use one of ${nodes} nodes — expected --fabric mpi or hybrid, got ${fabric}`)
  if (settings.reproducible && workers === undefined)
    throw new ConfigError('submit: with --reproducible, the run would have one worker (choose their number with --workers)')
  return [
    ...(settings.fabric === undefined && maySpan ? ['--fabric', fabric] : []),
    ...(workers === undefined ? ['--workers', 'auto'] : []),
    ...(minWorkers === undefined && maySpan && usesMpi(fabric) && restarts !== 0 ? ['--min-workers', '1'] : []),
    ...(usesMpi(fabric) && (workers ?? 'auto') === 'auto' ? systemFlags(settings) : []),
  ]
}

/** `--workers auto` may keep a default system that uses only one worker. */
function systemFlags({ system, defaultSystems }: CheckedSettings): string[] {
  if (system !== undefined || defaultSystems === undefined) return []
  const spread = systemForHosts(defaultSystems[1])
  return spread === defaultSystem(defaultSystems, { workers: 'auto' }) ? [] : ['--system', spread]
}
