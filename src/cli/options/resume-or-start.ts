import { existsSync } from 'node:fs'
import { Option } from 'commander'
import { ConfigError } from '../../base/errors.ts'
import { type Settings, spreadOf } from './run-options.ts'

/** The flag for supervisors that repeat one command. */
export const resumeOrStartFlag = (): Option =>
  new Option('--resume-or-start', 'resume the run in --out, or start it if nothing is saved there').conflicts(['resume', 'force'])

/**
 * Collects what the workers of a lost driver have saved, and turns `--resume-or-start` into `--resume` if the folder allows it.
 * @param marks - Files that let the command resume even without a checkpoint
 */
export async function withResumeFlag<Flags extends Settings & { readonly out?: string; readonly resume?: string }>(
  flags: Flags,
  marks?: readonly string[],
): Promise<Flags> {
  const { resume, ...others } = flags
  if (flags['resumeOrStart'] !== true && (resume !== 'auto' || existsSync(resume))) return flags
  if (flags.out === undefined)
    throw new ConfigError('--resume-or-start: there is no folder — expected --out, too (name the same folder in every start)')
  const { canResume } = await import('../../run/options/auto-resume.ts')
  return {
    ...others,
    resumeOrStart: true,
    ...((await canResume(flags.out, spreadOf(flags), marks)) && { resume: flags.out }),
  } as Settings as Flags
}
