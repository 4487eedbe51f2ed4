import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { ConfigError } from '../../base/errors.ts'
import { warn } from '../../base/warn.ts'
import { lockExpiresMs, readLock, requireUnlocked } from '../../engine/records/folder-lock.ts'
import { recoverCheckpoint } from '../launch/recover-checkpoint.ts'
import type { SpreadOptions } from './spec.ts'
import type { WorkerOptionName } from '../../base/worker-option-names.ts'

/** Marks options that `auto` has resumed. Unlike after a plain `resume`, a run that has converged then takes no further step. */
export const repeated = Symbol('repeated')

type Folders = Pick<SpreadOptions, 'out' | 'resume' | WorkerOptionName>

/**
 * Whether a folder has a checkpoint, after the files that the workers of a lost driver saved have been collected.
 * @param marks - Files that let the run resume even without a checkpoint
 * @throws {ConfigError} if another run writes there
 */
export async function canResume(dir: string, options: Folders, marks: readonly string[] = []): Promise<boolean> {
  // A supervisor may start the run on another host before the lock of the lost driver has expired.
  const [first, end] = [readLock(dir), performance.now() + lockExpiresMs + 1000]
  for (let lock = first; lock?.isHeld && lock.refreshedAt === first?.refreshedAt && performance.now() < end; lock = readLock(dir))
    await sleep(200)
  requireUnlocked(dir)
  await recoverCheckpoint({ ...options, resume: dir })
  return [join('checkpoint', 'latest.json'), ...marks].some((name) => existsSync(join(dir, name)))
}

/** The folder that `resume: 'auto'` refers to, or undefined for other values. @throws {ConfigError} without `out` */
export function autoFolder(options: Folders | undefined): string | undefined {
  if (options?.resume !== 'auto') return undefined
  const { out } = options
  if (out !== 'auto' && ['checkpoint', 'fit.json', 'model.safetensors'].some((name) => existsSync(join('auto', name)))) {
    if (out !== undefined) warn(`resume: 'auto' means the run in ./auto, because that folder exists (rename it to resume ${out})`)
    return undefined
  }
  if (typeof out === 'string') return out
  throw new ConfigError("resume: 'auto' has no folder — expected out, too (name the same folder in every start)")
}

/** Replaces `resume: 'auto'` with `out` if a run can resume there, and otherwise removes it. */
export async function withAutoResume<Options extends Folders | undefined>(options: Options, marks?: readonly string[]): Promise<Options> {
  const dir = autoFolder(options)
  if (dir === undefined) return options
  const { resume: _, ...others } = options!
  return { ...others, ...((await canResume(dir, others, marks)) && { resume: dir, [repeated]: true }) } as Options
}
