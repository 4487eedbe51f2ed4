/** Decides whether a checkpoint belongs to a run of a system with roles. */
import { isDeepStrictEqual } from 'node:util'
import { refusalOf } from '../engine/checkpoint/checkpoint.ts'
import type { RoleJob } from '../engine/job/job.ts'
import { sha256Of } from '../engine/job/sha256.ts'
import type { RowPlan } from '../engine/rows/row-plan.ts'
import { hasFirstFingerprint } from '../stored/checkpoint.ts'
import type { ClassicalSystem } from '../systems/define.ts'
import { resumedManifest, storedOptions } from './resumed-options.ts'

interface Learning extends Pick<RoleJob, 'options' | 'input' | 'remembered'> {
  /** The part of `input` that a checkpoint must match. */
  readonly matched: object
}

/**
 * A checkpoint must match the system, its input, and the columns and classes of the data. It lists the options beside that fingerprint, so
 * a system may get new ones. The broker and the evaluations of an agent may change.
 * @throws {CheckpointError} if an option differs from that of the checkpoint
 */
export function roleFingerprint(
  system: ClassicalSystem,
  { options, input, matched, remembered }: Learning,
  { width, classes }: RowPlan,
  resume: string | undefined,
): Pick<RoleJob, 'programHash' | 'learns' | 'resumedHash' | 'remembered'> {
  const brokers = Object.keys(options).filter((name) => system.options[name]?.type === 'broker')
  const systemOptions = without(options, ['evaluateEvery', ...brokers])
  const learns = sha256Of(JSON.stringify([system.id, without(matched, ['evaluateEvery', 'agentEvaluation']), width, classes?.length]))
  const programHash = sha256Of(JSON.stringify([learns, systemOptions]))
  const fingerprint = { programHash, learns, remembered: { ...remembered, system: system.id, systemOptions } }
  const saved = resumedManifest(resume)
  if (saved === undefined) return fingerprint

  const stored =
    saved.programHash === learns ? (saved.state['systemOptions'] as typeof options) : (storedOptions(system, resume) ?? options)
  // An option that the system has got since then must have its default.
  const expected = (name: string): unknown => (name in stored ? stored[name] : system.options[name]?.default)
  const changed = Object.keys(systemOptions).find((name) => !isDeepStrictEqual(expected(name), options[name]))
  if (changed !== undefined)
    throw refusalOf(resume!)(`the option ${changed} =`, expected(changed), options[changed], 'use the options that wrote it')
  if (saved.programHash === learns) return fingerprint
  const known = Object.fromEntries(Object.keys(stored).map((name) => [name, options[name]]))
  const run = { system: system.id, options: known, brokers, inputs: [matched, input], width, numClasses: classes?.length }
  return hasFirstFingerprint(saved.programHash, run) ? { ...fingerprint, resumedHash: saved.programHash } : fingerprint
}

const without = (values: object, names: readonly string[]): Record<string, unknown> =>
  Object.fromEntries(Object.entries(values).filter(([name]) => !names.includes(name)))
