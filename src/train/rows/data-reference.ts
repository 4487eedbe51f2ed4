import { datasetArrays, datasetFromArrays } from '../../data/dataset-arrays.ts'
import type { Dataset, DatasetSource } from '../../data/dataset.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { mostBytesInMemory } from '../../data/disk/row-writer.ts'
import { freeScratchBytes, type ScratchFile } from '../../data/disk/scratch-file.ts'
import { recipeOf } from '../../data/disk/to-disk.ts'
import { fingerprintOf } from '../../data/fingerprint.ts'
import { resolveSource } from '../../data/resolve-source.ts'
import { sparseOf } from '../../data/sparse.ts'
import { ConfigError, ProtocolError } from '../../errors.ts'
import type { DataReference, Job } from '../job/job.ts'

/** Data sets that this process holds already, by hash: ranks in the driver's own process need no second copy. */
const known = new Map<string, WeakRef<Dataset>>()

/** Rows of the runs that go on. */
const kept = new Set<readonly Dataset[]>()

/** Holds rows that were made for a run until it is over: nobody else may have them, and its ranks ask for them by hash alone. */
export function keepRows(rows: readonly Dataset[]): Disposable {
  kept.add(rows)
  return { [Symbol.dispose]: () => void kept.delete(rows) }
}

/** How ranks get `dataset`: by reference where it has a source, by value where only this process has the rows or `fabric` is in this process. */
export function referenceTo(dataset: Dataset, sameProcess: boolean): DataReference {
  const hash = fingerprintOf(dataset)
  known.set(hash, new WeakRef(dataset))
  if (dataset.source !== undefined) return { by: 'reference', source: dataset.source, hash }
  if (sameProcess) return { by: 'reference', source: memorySource, hash }
  return { by: 'value', dataset: datasetArrays(dataset), hash }
}

/** Every process makes several copies of rows that come with the job, so only a small part of what may stay in memory does. */
const sentShare = 1 / 8

/** Copies of arrays in scratch files. Each run makes its own, because the caller may change the arrays between runs. */
const copies = new WeakMap<DataReference, readonly ScratchFile[]>()

/** Frees the disk space of the copies that were made for a job. */
export function closeCopies(job: Job): void {
  const scored = job.kind === 'train' ? [job.validation, job.test] : [job.judged]
  for (const set of [job, ...scored]) for (const file of (set && copies.get(set.data)) ?? []) file.close()
}

/** Like {@link referenceTo}, but a large dataset goes by recipe, so that no process loads more than its own rows. */
export function referenceForWorkers(dataset: Dataset, sameProcess: boolean): DataReference {
  const { features, target, source } = dataset
  if (sameProcess) return referenceTo(dataset, true)
  if (!lazyOf(features)) {
    const { byteLength } = (sparseOf(features) ?? features).values
    const isRegistered = source?.kind === 'registry'
    if (isRegistered || byteLength <= sentShare * mostBytesInMemory() || 4 * byteLength > freeScratchBytes())
      return referenceTo(dataset, false)
  }
  const [ofFeatures, ofTarget] = [recipeOf(features), target && recipeOf(target)]
  const { hash } = referenceTo(dataset, true)
  const reference: DataReference = { by: 'recipe', features: ofFeatures.recipe, ...(ofTarget && { target: ofTarget.recipe }), hash }
  copies.set(reference, [...ofFeatures.files, ...(ofTarget?.files ?? [])])
  return reference
}

/** Of rows that only the driver's process has: never read, `known` answers first. */
const memorySource: DatasetSource = { kind: 'registry', id: 'memory', options: {} }

/** In place of a data set, for what learns from no rows. */
export const noData: DataReference = { by: 'none', hash: 'none' }

/** The data set behind a reference, where this process has it in memory. */
export function heldHere({ hash }: DataReference): Dataset | undefined {
  return known.get(hash)?.deref()
}

/** The rows behind a reference. @throws {ProtocolError} when this host reads other rows than the driver did. */
export async function dereference(reference: DataReference): Promise<Dataset> {
  const held = heldHere(reference)
  if (held) return held
  if (reference.by === 'value') return datasetFromArrays(reference.dataset)
  if (reference.by !== 'reference') throw new ConfigError('data: there are no rows — expected a data set')
  const dataset = await resolveSource(reference.source)
  const hash = fingerprintOf(dataset)
  if (hash !== reference.hash) {
    throw new ProtocolError(
      `data: ${dataset.name} differs from the driver’s — expected SHA-256 ${reference.hash.slice(0, 12)}…, got ${hash.slice(0, 12)}… (copy the driver’s files to this host)`,
      { expected: reference.hash, got: hash },
    )
  }
  return dataset
}
