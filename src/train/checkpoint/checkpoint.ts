/**
 * Where a run goes on from. A checkpoint is `step-<n>[.rank-<r>].safetensors` files and `latest.json`, which names them and is renamed into place
 * last: whoever is killed in between leaves the previous checkpoint valid. Replicated state is written once; state that differs from rank to rank
 * (local replicas, store shards) once per rank.
 * @packageDocumentation
 */
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { CheckpointError } from '../../errors.ts'
import { type Kind, kinds } from '../../option-checks.ts'
import { objectIn } from '../../records/object-in.ts'
import { replaceFile, Replacement } from '../../records/replace-file.ts'
import {
  type NamedTensor,
  openSafetensors,
  readSafetensors,
  safetensorsHead,
  safetensorsParts,
  type SafetensorsReader,
  type TensorForm,
} from './safetensors.ts'
import { upTo } from '../../up-to.ts'

/** Form of the files; another one is refused. */
const checkpointVersion = 1

/** What `latest.json` holds. */
export interface CheckpointManifest {
  readonly version: number
  readonly step: number
  readonly worldSize: number
  /** Fingerprint of what the Program learns (`learningHash`): a resumed run that learns otherwise is refused. */
  readonly programHash: string
  readonly perRank: boolean
  readonly files: readonly string[]
  /** Early stopping, best metric, chosen formulations: plain data. */
  readonly state: Readonly<Record<string, unknown>>
}

/** What each of its parts is, once the version is known. */
const manifestParts: Readonly<Record<Exclude<keyof CheckpointManifest, 'version'>, Kind>> = {
  step: kinds.wholeNumber,
  worldSize: kinds.count,
  programHash: kinds.text,
  perRank: kinds.flag,
  files: kinds.array,
  state: kinds.object,
}

/** Name of the file of one rank at one step. */
function fileName(step: number, rank: number | undefined): string {
  return rank === undefined ? `step-${step}.safetensors` : `step-${step}.rank-${rank}.safetensors`
}

/** Writes the tensors of one rank (`rank` undefined: replicated state). Atomic. */
export function writeTensors(dir: string, step: number, rank: number | undefined, tensors: Readonly<Record<string, NamedTensor>>): void {
  replaceFile(join(dir, fileName(step, rank)), safetensorsParts(tensors, { step: String(step) }))
}

/** Begins the file of replicated state: the bytes of its tensors are written next, in order. */
export function beginTensors(dir: string, step: number, forms: Readonly<Record<string, TensorForm>>): Replacement {
  return begin(join(dir, fileName(step, undefined)), forms, { step: String(step) })
}

function begin(path: string, forms: Readonly<Record<string, TensorForm>>, metadata: Readonly<Record<string, string>>): Replacement {
  const file = new Replacement(path)
  file.write(safetensorsHead(forms, metadata))
  return file
}

/** The score of the best parameters so far, and the step that had it. */
export interface BestScore {
  readonly step: number
  readonly metric: number
}

/** Parameters with the best score so far (`keepBest`). They are replaced at every better score, so that no failure of the run can lose them. */
const bestFile = 'best.safetensors'

/** Begins the file of the best parameters, as {@link beginTensors} does. */
export function beginBest(dir: string, { step, metric }: BestScore, forms: Readonly<Record<string, TensorForm>>): Replacement {
  return begin(join(dir, bestFile), forms, { step: String(step), metric: String(metric) })
}

/** The best parameters that a run has written; undefined if there are none. */
export function readBest(dir: string): (BestScore & { readonly tensors: Readonly<Record<string, NamedTensor>> }) | undefined {
  const score = readBestScore(dir)
  return score && { ...score, tensors: readSafetensors(join(dir, bestFile)).tensors }
}

/** The score of {@link readBest}. */
export function readBestScore(dir: string): BestScore | undefined {
  const path = join(dir, bestFile)
  if (!existsSync(path)) return undefined
  using file = openSafetensors(path)
  return { step: Number(file.metadata['step']), metric: Number(file.metadata['metric']) }
}

/**
 * Makes the files of `step` the current checkpoint and removes older ones. Call it after every rank has written.
 * @returns false, and changes nothing, if the file of a rank is missing because its disk is full
 */
export function publishCheckpoint(dir: string, manifest: Omit<CheckpointManifest, 'version' | 'files'>): boolean {
  const ranks = manifest.perRank ? upTo(manifest.worldSize) : [undefined]
  const files = ranks.map((rank) => fileName(manifest.step, rank))
  const isWhole = files.every((name) => existsSync(join(dir, name)))
  const full: CheckpointManifest = { ...manifest, version: checkpointVersion, files }
  if (isWhole) replaceFile(join(dir, 'latest.json'), new TextEncoder().encode(`${JSON.stringify(full, undefined, 2)}\n`))
  removeOthers(dir, isWhole ? files : undefined)
  return isWhole
}

/**
 * Removes files that belong to no checkpoint: older ones, and what a worker that was killed or whose disk is full has left.
 * @param current - Files of the current checkpoint (default: those that `latest.json` names)
 */
export function removeOthers(
  dir: string,
  current: readonly string[] = existsSync(join(dir, 'latest.json')) ? readManifest(dir).files : [],
): void {
  if (!existsSync(dir)) return
  for (const name of readdirSync(dir))
    if (/^step-\d+(\.rank-\d+)?\.safetensors(\..+\.tmp)?$/.test(name) && !current.includes(name)) rmSync(join(dir, name), { force: true })
}

/** Reads the manifest of the current checkpoint. @throws {CheckpointError} when there is none, or it is damaged. */
export function readManifest(dir: string): CheckpointManifest {
  const path = join(dir, 'latest.json')
  if (!existsSync(path)) {
    throw new CheckpointError(
      `resume: no checkpoint in ${dir} — expected ${path} (what was stopped before its first checkpoint starts anew, without resume)`,
      { path },
    )
  }
  const damaged = (what: string) =>
    new CheckpointError(`checkpoint: ${path} is damaged — ${what} (take a whole copy of it, or start anew)`, { path })
  const manifest = objectIn(readFileSync(path, 'utf8'))
  if (manifest === undefined) throw damaged('it describes no checkpoint')
  if (manifest.version !== checkpointVersion) {
    throw new CheckpointError(
      `checkpoint: ${path} has form ${manifest.version}, expected ${checkpointVersion} (resume with the version that wrote it)`,
    )
  }
  for (const [name, { expected, fits }] of Object.entries(manifestParts))
    if (!fits(manifest[name])) throw damaged(`expected ${expected} as ${name}`)
  return manifest as unknown as CheckpointManifest
}

/**
 * @param got - `learningHash` of the run that goes on from `dir`
 * @throws {CheckpointError} when it learns by another Program than the one that wrote it
 */
export function requireSameLearning(manifest: CheckpointManifest, got: string, dir: string): void {
  if (manifest.programHash === got) return
  throw new CheckpointError(
    `resume: ${dir} was written by a Program that learns otherwise — expected ${manifest.programHash.slice(0, 12)}…, got ${got.slice(0, 12)}… (use the system and the options that wrote it)`,
    { expected: manifest.programHash, got },
  )
}

/** Makes the errors of a run that cannot go on from `dir`, which was written with something else. */
export function refusalOf(dir: string): (what: string, expected: unknown, got: unknown, mend: string) => CheckpointError {
  return (what, expected, got, mend) =>
    new CheckpointError(`resume: ${dir} was written with ${what} ${expected} — got ${got} (${mend})`, { expected, got })
}

/** Reads one rank's tensors of the current checkpoint. */
export function readTensors(dir: string, manifest: CheckpointManifest, rank: number): Record<string, NamedTensor> {
  return readSafetensors(pathOf(dir, manifest, rank)).tensors
}

/** The same, one tensor at a time. */
export function openTensors(dir: string, manifest: CheckpointManifest, rank: number): SafetensorsReader {
  return openSafetensors(pathOf(dir, manifest, rank))
}

function pathOf(dir: string, manifest: CheckpointManifest, rank: number): string {
  const name = manifest.files[manifest.perRank ? rank : 0]
  if (name === undefined) {
    throw new CheckpointError(
      `resume: the checkpoint in ${dir} is of ${manifest.worldSize} ranks — got rank ${rank} (use --workers ${manifest.worldSize})`,
    )
  }
  const path = join(dir, name)
  if (!existsSync(path)) throw new CheckpointError(`checkpoint: ${path} is missing, though latest.json names it`, { path })
  return path
}
