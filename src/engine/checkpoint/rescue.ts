/**
 * After a loss, each survivor writes `rescue-<attempt>-<step>[.rank-<r>].safetensors`, which contains its own manifest. These files
 * replace nothing. The driver later makes a checkpoint from those of the attempt that owns the folder.
 */
import { existsSync, renameSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { CheckpointError, PeerLostError } from '../../base/errors.ts'
import { type SeekingWriter, isTemporary, isWriteError, writeError } from '../../base/files/replace-file.ts'
import { formsOf, openSafetensors, SafetensorsWriter } from '../../base/files/safetensors.ts'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { fileName, type NewManifest, notesName, publishCheckpoint, readManifest, type Tensors } from './checkpoint.ts'
import type { UnsavedEvent } from './checkpoint-writes.ts'
import { DriverFiles } from './driver-files.ts'
import { chunkBytes } from './file-server.ts'
import { accessTo, type Attempt, disk, ownerOf, removeIfEmpty, setOwner } from './folder-files.ts'
import { lacksFolder } from '../../base/files/kit-host.ts'
import { cacheFolder } from '../../base/files/search-path.ts'
import { sha256Of } from '../job/sha256.ts'

const rescueName = (id: string, step: number, rank?: number): string => fileName(step, rank).replace('step', `rescue-${id}`)

/** The folder in which this host keeps the survivors' files of a checkpoint folder if the driver is lost. */
export const rescueFolder = (dir: string): string => (lacksFolder(dir) ? join(cacheFolder(), 'rescued', sha256Of(dir).slice(0, 16)) : dir)

/**
 * Saves a survivor's state without the other workers: to the driver, or to this host if the driver is lost. It reports a full disk itself.
 * @param rank - Undefined for replicated state
 */
export async function writeRescue(dir: string, rank: number | undefined, manifest: NewManifest, tensors: Tensors): Promise<void> {
  const { attempt, files, emit } = accessTo(dir)!
  const { step } = manifest
  const path = join(dir, rescueName(attempt.id, step, rank))
  function* write(to: SeekingWriter): Generator<void> {
    const file = new SafetensorsWriter(to, formsOf(tensors), { step: String(step), manifest: JSON.stringify(manifest) })
    for (const bytes of Object.values(tensors).map(({ values }) => bytesOf(values)))
      for (let at = 0; at < bytes.length; at += chunkBytes) yield file.write(bytes.subarray(at, at + chunkBytes))
    file.finish()
  }
  const writeHere = (): void => {
    const own = join(rescueFolder(dir), basename(path))
    if (existsSync(own)) return
    using file = disk.create(own)
    Array.from(write(file))
  }
  try {
    if (!(files instanceof DriverFiles)) return writeHere()
    await files.offer(path, write).catch((error: unknown) => {
      if (!(error instanceof PeerLostError)) throw error
      if (!attempt.isTemporary) writeHere()
    })
  } catch (error) {
    if (!isWriteError(error)) throw error
    emit({ type: 'unsaved', what: 'checkpoint', step, error: error.toJSON() } satisfies UnsavedEvent)
  }
}

interface Rescue {
  readonly path: string
  readonly step: number
  readonly rank: number | undefined
}

/** The complete files of an attempt on this host, with the highest step first. */
export function rescuesIn(dir: string, id: string): Rescue[] {
  const found = disk.list(dir).flatMap((name) => {
    const [, of, step, rank] = /^rescue-(\w+)-(\d+)(?:\.rank-(\d+))?\.safetensors$/.exec(name) ?? []
    return step && of === id ? [{ path: join(dir, name), step: Number(step), rank: rank ? Number(rank) : undefined }] : []
  })
  return found.sort((a, b) => b.step - a.step || (a.rank ?? 0) - (b.rank ?? 0))
}

/** A supervisor may resume at once, while survivors still save. Their time to begin a file, and their longest pause in one, in ms. */
const patienceMs = { begin: 1000, pause: 10_000 } as const

/** Like {@link rescuesIn}, but waits for survivors that are still writing. */
export async function finishedRescues(dir: string, id: string): Promise<Rescue[]> {
  if (rescuesIn(dir, id).length === 0) await setTimeout(patienceMs.begin)
  let last = { sizes: '', since: 0 }
  for (;;) {
    const unfinished = disk.list(dir).filter((name) => name.startsWith(`rescue-${id}-`) && isTemporary(name))
    const sizes = unfinished.map((name) => statSync(join(dir, name), { throwIfNoEntry: false })?.size).join()
    if (sizes !== last.sizes) last = { sizes, since: performance.now() }
    if (unfinished.length === 0 || performance.now() - last.since > patienceMs.pause) break
    await setTimeout(50)
  }
  return rescuesIn(dir, id)
}

/** Removes the survivors' files from this host. @returns whether there were any */
export function removeRescues(dir: string, keptId?: string): boolean {
  try {
    const names = disk.list(dir).filter((name) => /^rescue-[\da-f]{16}-/.test(name) && !name.startsWith(`rescue-${keptId}-`))
    for (const name of names) disk.remove(join(dir, name))
    return names.length > 0
  } catch {
    // On a worker's host, this path may belong to another user.
    return false
  }
}

/** Removes what earlier survivors have left on a worker's host, unless this is the driver's folder. */
export function cleanHost({ dir, isRemote, ownsFolder }: Attempt): void {
  const own = rescueFolder(dir)
  if (!isRemote || !ownsFolder || ownerOf(own) !== undefined) return
  if (removeRescues(own)) for (const folder of [own, dirname(own)]) removeIfEmpty(folder)
}

/** The id of files that wait until the next number of workers is known. */
const undecided = '0'.repeat(16)

/**
 * Makes the survivors' highest step the checkpoint, if it is newer. State per rank is from the middle of a step. So it is used only if
 * the number of workers changes anyway, and `state.ranks` then says whose the files are.
 * @param workers - The workers of the next attempt. Without it, state per rank is kept for a later call.
 * @returns the step of the new checkpoint
 */
export function settleCheckpoint(dir: string, workers?: number): number | undefined {
  const found = rescuesIn(dir, ownerOf(dir) ?? undecided)
  if (found.length === 0) return undefined
  const saved = unlessDamaged(() => readManifest(dir).step) ?? -1
  const chosen: (Rescue & { readonly manifest: NewManifest })[] = []
  for (const rescue of found) {
    const manifest = rescue.step >= (chosen[0]?.step ?? saved + 1) && unlessDamaged(() => manifestIn(rescue.path))
    if (manifest) chosen.push({ ...rescue, manifest })
  }
  if (chosen[0] === undefined) return undefined
  const { step, manifest } = chosen[0]
  const isUsed = !manifest.perRank || (workers ?? manifest.worldSize) !== manifest.worldSize
  try {
    for (const { path, rank } of chosen) renameSync(path, join(dir, isUsed ? fileName(step, rank) : rescueName(undecided, step, rank)))
  } catch (cause) {
    throw writeError(dir, cause)
  }
  if (!isUsed) return undefined
  disk.remove(join(dir, notesName(step)))
  publishCheckpoint(dir, { ...manifest, state: { ...manifest.state, ...(manifest.perRank && { ranks: chosen.map(({ rank }) => rank) }) } })
  return step
}

/** Ends the attempt that owns a folder. Files that its workers write later are ignored. @returns as {@link settleCheckpoint} */
export function endAttempt(dir: string): number | undefined {
  const step = settleCheckpoint(dir)
  removeRescues(dir, undecided)
  setOwner(dir, undefined)
  removeIfEmpty(dir)
  return step
}

function manifestIn(path: string): NewManifest {
  using file = openSafetensors(path)
  file.verify()
  return JSON.parse(file.metadata['manifest'] ?? 'null') as NewManifest
}

function unlessDamaged<Value>(read: () => Value): Value | undefined {
  try {
    return read()
  } catch (error) {
    if (error instanceof CheckpointError) return undefined
    throw error
  }
}
