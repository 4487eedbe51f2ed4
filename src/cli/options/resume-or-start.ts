import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Option } from 'commander'
import { ConfigError } from '../../base/errors.ts'
import { objectIn } from '../../base/files/object-in.ts'
import { readText } from '../../base/memory/machine.ts'
import { readFitState } from '../../workflows/fit/fit-state.ts'
import { requireNamedCode, unnamedCode } from '../../run/user-code/named-code.ts'
import { type FolderFlags, settingsFile } from '../files/record-folder.ts'
import { type Settings, spreadOf } from './run-options.ts'

/** The flag for supervisors that repeat one command. */
export const resumeOrStartFlag = (): Option =>
  new Option('--resume-or-start', 'resume the run in --out, or start it if nothing is saved there').conflicts(['resume', 'force'])

/**
 * Collects what the workers of a lost driver have saved, and turns `--resume-or-start` into `--resume` if the folder allows it.
 * @param marks - Files that let the command resume even without a checkpoint
 */
export async function withResumeFlag<Flags extends Settings & FolderFlags>(flags: Flags, marks?: readonly string[]): Promise<Flags> {
  const { resume, ...others } = flags
  const mayStart = flags.resumeOrStart === true || (resume === 'auto' && !existsSync(resume))
  const dir = mayStart ? flags.out : resume
  if (dir === undefined && !mayStart) return flags
  if (dir === undefined)
    throw new ConfigError('--resume-or-start: there is no folder — expected --out, too (name the same folder in every start)')
  const saved = objectIn(readText(join(dir, settingsFile)) ?? '') ?? readFitState(dir)?.flags
  const settings = { ...saved, ...flags }
  // A configuration file may name the code, too. The command checks that after it has read the file.
  if (!('config' in flags)) requireNamedCode('resume', settings, flags)
  const { mpirunArg, hostsFrom } = unnamedCode(settings, flags).length > 0 ? flags : settings
  const spread = spreadOf({ ...settings, mpirunArg, hostsFrom })
  if (!mayStart) {
    await (await import('../../run/launch/recover-checkpoint.ts')).recoverCheckpoint({ ...spread, resume })
    return flags
  }
  const isResumable = await (await import('../../run/options/auto-resume.ts')).canResume(dir, spread, marks)
  return { ...others, resumeOrStart: true, ...(isResumable && { resume: dir }) } as Settings as Flags
}
