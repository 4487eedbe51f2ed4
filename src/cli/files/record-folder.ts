import { existsSync, rmSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { isPretrained } from '../../engine/records/find-model.ts'
import { CheckpointError, ConfigError } from '../../base/errors.ts'
import { hasForeignConfig, readConfig, readSummary } from '../../engine/records/run-folder.ts'
import { fitStateFile, hasCheckpoint } from '../../workflows/fit/fit-state.ts'
import { requireUnlocked } from '../../engine/records/folder-lock.ts'
import { withoutLogin } from '../../fabric/broker/broker-url.ts'

/** The file in a run folder with the settings of `tutti run`. `--resume` needs it. */
export const settingsFile = 'command.json'

/**
 * Checks that a run may write to a folder.
 * @param startsAgain - Accept an unfinished run, whose record then moves to `earlier/`
 * @throws {ConfigError} if the folder contains the record of another run, finished or not
 */
export function requireFreeRunFolder(dir: string, startsAgain = false): void {
  if (!existsSync(join(dir, 'config.json'))) return
  if (isPretrained(dir)) throw taken(`run: ${dir} contains a pretrained model`, 'choose another --out')
  // The run moves the file of another program to earlier/.
  if (hasForeignConfig(dir)) return
  const { status, steps } = readSummary(dir) ?? {}
  // A run that failed before its first step left nothing worth keeping.
  if (status === 'failed' && steps === 0) return
  if (startsAgain && status !== 'done') return
  const what = status === 'done' ? 'a finished run' : 'an unfinished run'
  const command = commandThatResumes(dir, status === 'done')
  const goOn = command === undefined ? '' : `resume it with tutti ${command} --resume ${dir}, `
  throw taken(`run: ${dir} contains ${what}`, `${goOn}choose another --out, or overwrite it with --force`)
}

/** The flags that say where a command writes its record. */
export interface FolderFlags {
  readonly out?: string
  readonly resume?: string
  readonly resumeOrStart?: boolean
  readonly force?: boolean
}

/**
 * Frees the folder of a run that is about to start, or refuses it.
 * @returns Whether the run continues the one in this folder
 */
export function claimRunFolder(dir: string, flags: FolderFlags): boolean {
  const goesOn = flags.resume !== undefined && resolve(flags.resume) === resolve(dir)
  forgetUnbegunRun(dir)
  if (flags.force !== true && !goesOn) requireFreeRunFolder(dir, flags.resumeOrStart)
  return goesOn
}

function commandThatResumes(dir: string, isDone: boolean): string | undefined {
  if (!isDone && existsSync(join(dir, settingsFile)) && hasCheckpoint(dir)) return 'run'
  if (existsSync(join(dir, fitStateFile))) return 'fit'
  // The file may be damaged, and then lacks its options.
  return readConfig(dir)?.options?.['source'] === undefined ? undefined : 'stream'
}

/** Like {@link requireFreeRunFolder}, for a comparison. */
export function requireFreeComparisonFolder(dir: string): void {
  if (existsSync(join(dir, 'results.json')))
    throw taken(
      `compare: ${dir} contains the report of a comparison`,
      'continue it with --resume, choose another --out, or overwrite it with --force',
    )
}

function taken(what: string, mend: string): ConfigError {
  return new ConfigError(`${what} — expected a new folder (${mend})`)
}

/**
 * Removes the record of a run that was killed before its first step, so that its folder is free.
 * @throws {ConfigError} if another run is writing there
 */
export function forgetUnbegunRun(dir: string): void {
  const config = join(dir, 'config.json')
  // Another program may have a file of this name.
  if (!readConfig(dir) || hasForeignConfig(dir)) return
  requireUnlocked(dir)
  const hasStepped = (statSync(join(dir, 'metrics.jsonl'), { throwIfNoEntry: false })?.size ?? 0) > 0
  const learned = ['summary.json', 'model.onnx', 'model.safetensors']
  if (!hasStepped && !hasCheckpoint(dir) && !learned.some((name) => existsSync(join(dir, name)))) rmSync(config, { force: true })
}

/** The error for a folder whose `file` with the settings cannot be read. @param expected - What the folder should belong to */
export function notResumable(dir: string, file: string, expected: string): CheckpointError {
  const got = existsSync(join(dir, file)) ? `a damaged ${file}` : existsSync(dir) ? lacking(dir, file) : 'no such folder'
  return new CheckpointError(`resume: ${dir} cannot be resumed — expected the folder of ${expected}, got ${got}`, { dir })
}

/** The script that `tutti submit` writes into the run folder. */
export const jobScriptFile = 'tutti-job.sh'

/** Says that a folder lacks a file, and which command resumes it instead. */
export function lacking(dir: string, file: string): string {
  const command = existsSync(join(dir, 'results.json')) ? 'compare' : commandThatResumes(dir, readSummary(dir)?.status === 'done')
  if (command) return `no ${file} there (use tutti ${command} --resume)`
  return `no ${file} there${existsSync(join(dir, jobScriptFile)) ? ' (its job has saved nothing, so submit the first command again)' : ''}`
}

/** Settings as the content of their file, without the logins in their addresses. */
export function settingsText(settings: object): string {
  return `${JSON.stringify(settings, (_, value: unknown) => (typeof value === 'string' ? withoutLogin(value) : value), 2)}\n`
}
