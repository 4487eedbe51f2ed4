/**
 * The files of a checkpoint: `step-<n>[.rank-<r>].safetensors`, and `latest.json`, which lists them. `latest.json` is renamed into place
 * last, so the previous checkpoint stays valid if the process is killed while it writes. Replicated state is written once. State that
 * differs between ranks, such as local replicas or shards of a parameter server, is written once per rank.
 */
import { join } from 'node:path'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { changedBytes, checksumOf, digitsOf } from '../../base/files/checksum.ts'
import { CheckpointError } from '../../base/errors.ts'
import { type Kind, kinds } from '../../base/option-checks.ts'
import { objectIn } from '../../base/files/object-in.ts'
import type { FileWriter } from '../../base/files/replace-file.ts'
import {
  formsOf,
  type NamedTensor,
  openSafetensors,
  readSafetensors,
  SafetensorsWriter,
  type SafetensorsReader,
  type TensorForm,
} from '../../base/files/safetensors.ts'
import { upTo } from '../../base/up-to.ts'
import { filesOf, readWhole, writeWhole } from './folder-files.ts'
import { DiskArrays } from '../../data/disk/disk-arrays.ts'
import { checkpointFormat } from '../../stored/checkpoint.ts'
import { headOf, upgraded } from '../../stored/format.ts'

/** The content of `latest.json`. */
export interface CheckpointManifest {
  readonly step: number
  readonly worldSize: number
  /** The fingerprint of the learning algorithm (`learningHash`). A run with another fingerprint cannot resume from this checkpoint. */
  readonly programHash: string
  readonly perRank: boolean
  readonly files: readonly string[]
  /** Plain data, such as the state of early stopping and the best score. */
  readonly state: Readonly<Record<string, unknown>>
}

/** A manifest before it is published. */
export type NewManifest = Omit<CheckpointManifest, 'files'>

export type Tensors = Readonly<Record<string, NamedTensor>>

/** The expected type of each field in this version. */
const manifestParts: Readonly<Record<keyof CheckpointManifest, Kind>> = {
  step: kinds.wholeNumber,
  worldSize: kinds.count,
  programHash: kinds.text,
  perRank: kinds.flag,
  files: kinds.array,
  state: kinds.object,
}

const manifestChecksum = (content: object): string => digitsOf(checksumOf([Buffer.from(JSON.stringify(content))]))

const create = (dir: string, name: string) => filesOf(dir).create(join(dir, name))
const has = (dir: string, name: string): boolean => filesOf(dir).list(dir).includes(name)

/** The journal that belongs to the checkpoint of `step`. */
export const notesName = (step: number): string => `step-${step}.notes`

export function fileName(step: number, rank: number | undefined): string {
  return rank === undefined ? `step-${step}.safetensors` : `step-${step}.rank-${rank}.safetensors`
}

/** Atomically writes the tensors of one rank, or the replicated state if `rank` is undefined. */
export function writeTensors(dir: string, step: number, rank: number | undefined, tensors: Tensors): void {
  using file = beginTensors(dir, step, formsOf(tensors), rank)
  for (const { values } of Object.values(tensors)) file.write(bytesOf(values))
  file.finish()
}

/** Starts the file of one rank (default: of the replicated state). The caller then writes the bytes of its tensors in order. */
export function beginTensors(dir: string, step: number, forms: Readonly<Record<string, TensorForm>>, rank?: number): FileWriter {
  return new SafetensorsWriter(create(dir, fileName(step, rank)), forms, { step: String(step) })
}

/** The best score so far, and the step that reached it. */
export interface BestScore {
  readonly step: number
  readonly metric: number
}

/**
 * The parameters with the best score so far (`keepBest`). The file is replaced at every better score, so that a failure of the run cannot
 * lose them.
 */
const bestFile = 'best.safetensors'

/** Starts the file of the best parameters, like {@link beginTensors}. */
export function beginBest(dir: string, { step, metric }: BestScore, forms: Readonly<Record<string, TensorForm>>): FileWriter {
  return new SafetensorsWriter(create(dir, bestFile), forms, { step: String(step), metric: String(metric) })
}

/** The parameters that belong to {@link readBestScore}. Those of a large model stay on the disk. */
export function readBest(dir: string): Record<string, Float32Array> {
  const path = join(dir, bestFile)
  const source = filesOf(dir).open(path)
  using file = openSafetensors(path, source)
  const disk = DiskArrays.forModel(source.size)
  return Object.fromEntries(
    file.names.map((name) => {
      const values = file.read(name)!.values as Float32Array
      return [name, disk?.keep(values) ?? values]
    }),
  )
}

/** The score of the best parameters that a run has written; undefined if there are none. */
export function readBestScore(dir: string): BestScore | undefined {
  const path = join(dir, bestFile)
  if (!has(dir, bestFile)) return undefined
  using file = openSafetensors(path, filesOf(dir).open(path))
  return { step: Number(file.metadata['step']), metric: Number(file.metadata['metric']) }
}

/**
 * Makes the files of `step` the current checkpoint and removes older ones. Call it after every rank has written.
 * @returns false, and changes nothing, if the file of a rank is missing because its disk is full
 */
export function publishCheckpoint(dir: string, manifest: NewManifest): boolean {
  const ranks = manifest.perRank ? ((manifest.state['ranks'] as number[] | undefined) ?? upTo(manifest.worldSize)) : [undefined]
  const files = ranks.map((rank) => fileName(manifest.step, rank))
  const present = filesOf(dir).list(dir)
  const isWhole = files.every((name) => present.includes(name))
  const full = { ...manifest, ...headOf(checkpointFormat), files }
  const text = JSON.stringify({ ...full, crc32: manifestChecksum(full) }, undefined, 2)
  if (isWhole) writeWhole(dir, 'latest.json', new TextEncoder().encode(`${text}\n`))
  removeOthers(dir, isWhole ? files : undefined)
  const journals = present.filter((name) => /^step-\d+\.notes$/.test(name) && name !== notesName(manifest.step))
  if (isWhole) for (const name of journals) filesOf(dir).remove(join(dir, name))
  return isWhole
}

/** The run folder of one step, for `CheckpointSpec.isOwn`. */
export const folderOfStep = (dir: string, step: number): string => join(dir, `step-${step}`)

/** Writes a complete checkpoint of one worker to {@link folderOfStep}. */
export function publishOwn(dir: string, manifest: NewManifest, tensors: Tensors): void {
  const own = join(folderOfStep(dir, manifest.step), 'checkpoint')
  writeTensors(own, manifest.step, undefined, tensors)
  publishCheckpoint(own, { ...manifest, perRank: false })
}

/**
 * Removes files that belong to no checkpoint: older ones, and those left by a killed worker or a full disk.
 * @param current - The files of the current checkpoint (default: those listed in `latest.json`)
 */
export function removeOthers(dir: string, current: readonly string[] = has(dir, 'latest.json') ? readManifest(dir).files : []): void {
  const files = filesOf(dir)
  for (const name of files.list(dir))
    if (/^step-\d+(\.rank-\d+)?\.safetensors(\..+\.tmp)?$/.test(name) && !current.includes(name)) files.remove(join(dir, name))
}

/** Reads the manifest of the current checkpoint. @throws {CheckpointError} when there is none, or it is damaged. */
export function readManifest(dir: string): CheckpointManifest {
  const path = join(dir, 'latest.json')
  const bytes = readWhole(dir, 'latest.json')
  if (bytes === undefined) {
    throw new CheckpointError(
      `resume: no checkpoint in ${dir} — expected ${path} (if the run stopped before its first checkpoint, start it again without resume)`,
      { path },
    )
  }
  const damaged = (what: string) =>
    new CheckpointError(`checkpoint: ${path} is damaged — ${what} (use a complete copy, or start a new run)`, { path })
  const manifest = objectIn(bytes.toString())
  if (manifest === undefined) throw damaged('it describes no checkpoint')
  const { crc32, ...content } = manifest
  const current = upgraded<CheckpointManifest>(checkpointFormat, content, path)
  for (const [name, { expected, fits }] of Object.entries(manifestParts))
    if (!fits(manifest[name])) throw damaged(`expected ${expected} as ${name}`)
  if (crc32 !== undefined && crc32 !== manifestChecksum(content)) throw damaged(changedBytes)
  return current
}

/** The error for a run whose fingerprint `got` is not that of the checkpoint in `dir`. @param writer - Describes what wrote it */
export function otherLearning({ programHash }: CheckpointManifest, got: string, dir: string, writer: string, fix: string): CheckpointError {
  return new CheckpointError(
    `resume: ${dir} was written by ${writer} — expected ${programHash.slice(0, 12)}…, got ${got.slice(0, 12)}… (${fix})`,
    { expected: programHash, got },
  )
}

/** Returns a function that builds the error for a setting that differs from the one in the checkpoint in `dir`. */
export function refusalOf(dir: string): (what: string, expected: unknown, got: unknown, fix: string) => CheckpointError {
  return (what, expected, got, fix) =>
    new CheckpointError(`resume: ${dir} was written with ${what} ${expected} — got ${got} (${fix})`, { expected, got })
}

/** Reads one rank's tensors of the current checkpoint. */
export function readTensors(dir: string, manifest: CheckpointManifest, rank: number): Record<string, NamedTensor> {
  const path = pathOf(dir, manifest, rank)
  return readSafetensors(path, filesOf(dir).open(path)).tensors
}

/** Like {@link readTensors}, but reads one tensor at a time. */
export function openTensors(dir: string, manifest: CheckpointManifest, rank: number): SafetensorsReader {
  const path = pathOf(dir, manifest, rank)
  return openSafetensors(path, filesOf(dir).open(path))
}

function pathOf(dir: string, manifest: CheckpointManifest, rank: number): string {
  const name = manifest.files[manifest.perRank ? rank : 0]
  if (name === undefined) {
    throw new CheckpointError(
      `resume: the checkpoint in ${dir} has ${manifest.worldSize} workers — got rank ${rank} (use --workers ${manifest.worldSize})`,
    )
  }
  const path = join(dir, name)
  if (!has(dir, name)) throw new CheckpointError(`checkpoint: ${path} is missing, though latest.json names it`, { path })
  return path
}
