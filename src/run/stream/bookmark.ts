/** The driver's part of a checkpoint. Rank 0 saves it with the model, so both always describe the same row. */
import { join, resolve } from 'node:path'
import { portableSource, remoteKind } from '../../data/remote/remote-source.ts'
import { isBrokerUrl, withoutLogins } from '../../fabric/broker/broker-url.ts'
import { CheckpointError, ConfigError } from '../../base/errors.ts'
import { objectIn } from '../../base/files/object-in.ts'
import { bookmarkName } from '../../systems/streams/parts/live-rows.ts'
import { openTensors, readManifest } from '../../engine/checkpoint/checkpoint.ts'
import { upgraded } from '../../stored/format.ts'
import { requireNamedCode } from '../user-code/named-code.ts'
import { bookmarkFormat } from '../../stored/stream.ts'
import type { Undelivered } from './outbox.ts'
import type { TextPlace } from './rows/piece-reader.ts'
import type { StreamTable } from './rows/stream-table.ts'
import { readingNames, type StreamSpec } from './stream-spec.ts'

export interface Bookmark {
  /** The options to resume with. */
  readonly spec: StreamSpec
  readonly table: StreamTable
  readonly place: TextPlace
  readonly rows: number
  readonly badRows: number
  readonly drifts: number
  /** The length of the file of predictions. */
  readonly outputBytes: number
  /** Predictions that their receivers had not taken. A resumed run delivers them first. */
  readonly undelivered?: readonly Undelivered[]
  /**
   * The last line of a file, if it had no line end. It may still grow, so the checkpoint ends before it, and a resumed run reads it again.
   * `predicted` lists its rows, which must not get a second prediction.
   */
  readonly openLine?: { readonly base64: string; readonly predicted: readonly number[] } | undefined
}

/** The options that decide the columns and the model, so a resumed run cannot change them. */
const fixed = ['target', 'task', 'keep', 'maxCategories', 'window', 'onDrift', ...readingNames] as const

/** The options that a resumed run remembers. The URL of a broker is left out, and an address has no password. */
export function rememberedOf(spec: StreamSpec, systemId: string): StreamSpec {
  const { source, output, format, rows, signal, onEvent, onPrediction, out, overwrite, resume, faults, ...plain } = spec
  return {
    ...plain,
    system: systemId,
    ...(spec.hostsFrom !== undefined && { hostsFrom: resolve(spec.hostsFrom) }),
    ...(spec.systemOptions && { systemOptions: withoutLogins(spec.systemOptions) }),
    ...(typeof source === 'string' && !isBrokerUrl(source) && { source: portableSource(source) }),
    ...(typeof output === 'string' && { output: resolve(output), ...(format && { format }) }),
  }
}

/** @throws {CheckpointError} if the folder has no checkpoint of a stream */
export function readBookmark(dir: string): Bookmark {
  const folder = join(dir, 'checkpoint')
  using file = openTensors(folder, readManifest(folder), 0)
  const bytes = file.names.includes(bookmarkName) ? file.read(bookmarkName)?.values : undefined
  const bookmark = bytes && objectIn(new TextDecoder().decode(bytes))
  if (bookmark) return upgraded<Bookmark>(bookmarkFormat, bookmark, folder)
  throw new CheckpointError(
    `resume: ${dir} cannot be resumed — expected the folder of a stream, got another run (use tutti run or tutti fit)`,
  )
}

/** Completes the options of a resumed run. @throws {ConfigError} if one of them must not change */
export function resumedSpec(given: StreamSpec, { spec: saved }: Bookmark): StreamSpec {
  const changed = fixed.find((name) => given[name] !== undefined && JSON.stringify(given[name]) !== JSON.stringify(saved[name]))
  if (changed)
    throw new ConfigError(`resume: ${changed} differs from the first part — expected the same value (leave it out, or start a new stream)`)
  const { hostsFrom = saved.hostsFrom, mpirunArgs = saved.mpirunArgs } = given
  requireNamedCode('resume', { hostsFrom, mpirunArgs }, given)
  const { follow, queue, query, output, format, ...always } = saved
  const { source } = given
  const isFile = typeof source === 'string' && resolve(source) === saved.source
  return {
    ...always,
    ...(follow && (source === undefined || isFile) && { follow }),
    ...(queue !== undefined && typeof source === 'string' && isBrokerUrl(source) && { queue }),
    ...(query !== undefined && (source === undefined || remoteKind(String(source)) === 'postgres') && { query }),
    ...(given.output === undefined && output !== undefined && { output, ...(format && { format }) }),
    ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)),
    out: given.out ?? (given.resume as string),
  }
}
