/** A run stores the options of its system with all defaults, and resumes from those. So a default may change between its parts. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type CheckpointManifest, readManifest } from '../engine/checkpoint/checkpoint.ts'
import { readConfig } from '../engine/records/run-folder.ts'
import type { AnySystem, OptionSpecs } from '../systems/define.ts'

type Options = Readonly<Record<string, unknown>>

/** Undefined for a new run, and for a folder without a checkpoint. */
export function resumedManifest(resume: string | undefined): CheckpointManifest | undefined {
  return resume !== undefined && existsSync(join(resume, 'checkpoint/latest.json')) ? readManifest(join(resume, 'checkpoint')) : undefined
}

/** The options with which a run of this system has begun, in their order. Only the checkpoints of roles have them too. */
export function storedOptions({ id }: AnySystem, resume: string | undefined): Options | undefined {
  const stored = [resume === undefined ? undefined : readConfig(resume), resumedManifest(resume)?.state]
  return stored.find((each) => each?.system === id)?.systemOptions as Options | undefined
}

/** The options that a resumed run uses instead of the defaults. A stored broker has no login, so it is not among them. */
export function resumedOptions(system: AnySystem, resume: string | undefined): Options {
  const known: OptionSpecs = system.options
  return Object.fromEntries(
    Object.entries(storedOptions(system, resume) ?? {}).filter(([name]) => known[name] && known[name].type !== 'broker'),
  )
}
