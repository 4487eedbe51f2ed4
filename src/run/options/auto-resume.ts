import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError } from '../../base/errors.ts'
import { warn } from '../../data/metrics/warn.ts'
import { requireUnlocked } from '../../engine/records/folder-lock.ts'
import type { SpreadOptions } from './spec.ts'

type Folders = Pick<SpreadOptions, 'out' | 'resume'>

/** Whether a folder has a checkpoint. @throws {ConfigError} if another run writes there */
export function canResume(dir: string): boolean {
  requireUnlocked(dir)
  return existsSync(join(dir, 'checkpoint', 'latest.json'))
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
export function withAutoResume<Options extends Folders | undefined>(options: Options, isResumable = canResume): Options {
  const dir = autoFolder(options)
  if (dir === undefined) return options
  const { resume: _, ...others } = options!
  return { ...others, ...(isResumable(dir) && { resume: dir }) } as Options
}
