import { datasetArrays, datasetFromArrays } from '../../data/dataset-arrays.ts'
import type { Dataset, DatasetSource } from '../../data/dataset.ts'
import { lazyOf } from '../../data/disk/lazy-tensor.ts'
import { mostBytesInMemory } from '../../data/disk/row-writer.ts'
import { freeScratchBytes, type ScratchFile } from '../../data/disk/scratch-file.ts'
import { recipeOf } from '../../data/disk/to-disk.ts'
import { fingerprintOf, hasFingerprint } from '../../data/fingerprint.ts'
import { resolveSource } from '../../data/registry/resolve-source.ts'
import { sparseOf } from '../../data/sparse.ts'
import { ConfigError, ProtocolError } from '../../base/errors.ts'
import type { DataReference, Job } from '../job/job.ts'
import { keepNow } from '../../data/facts/tensor-facts.ts'
import { type DatasetId, type Registered, registry } from '../../data/registry/registry.ts'

/** The datasets in this process, by hash, so that ranks in the driver's process need no second copy. */
const known = new Map<string, WeakRef<Dataset>>()

/** The datasets of active runs. */
const kept = new Set<readonly Dataset[]>()

/** Keeps datasets alive until a run ends. Its ranks find them only by hash, and there may be no other reference to them. */
export function keepRows(rows: readonly Dataset[]): Disposable {
  kept.add(rows)
  return { [Symbol.dispose]: () => void kept.delete(rows) }
}

/** Decides how ranks get `dataset`: by reference if it has a source or the ranks are in this process, and otherwise by value. */
export function referenceTo(dataset: Dataset, sameProcess: boolean): DataReference {
  const hash = fingerprintOf(dataset)
  known.set(hash, new WeakRef(dataset))
  if (dataset.source !== undefined) return { by: 'reference', source: dataset.source, hash }
  if (sameProcess) return { by: 'reference', source: memorySource, hash }
  return { by: 'value', dataset: datasetArrays(dataset), hash }
}

/** Every process makes several copies of rows that are sent with the job, so they may take only this share of the memory limit. */
const sentShare = 1 / 8

/** Copies of arrays in scratch files. Each run makes its own, because the caller may change the arrays between runs. */
const copies = new WeakMap<DataReference, readonly ScratchFile[]>()

/** Frees the disk space of the copies that were made for a job. */
export function closeCopies(job: Job): void {
  const scored = job.kind === 'train' ? [job.validation, job.test] : [job.judged]
  for (const set of [job, ...scored]) for (const file of (set && copies.get(set.data)) ?? []) file.close()
}

/**
 * Like {@link referenceTo}, but a large dataset goes by recipe, so that no process loads more than its own rows.
 * @param prefersRecipe - Any dataset goes by recipe if the disk has room
 * @param isLocal - All workers are on this host. Other hosts may lack the files of a source, so they get the rows instead
 */
export function referenceForWorkers(dataset: Dataset, sameProcess: boolean, prefersRecipe = false, isLocal = true): DataReference {
  const { features, target, source } = dataset
  // The pass for the fingerprint may keep the rows, which changes their recipe.
  const own = referenceTo(dataset, true)
  for (const tensor of target ? [features, target] : [features]) keepNow(tensor)
  if (sameProcess) return own
  if (!lazyOf(features)) {
    const { byteLength } = (sparseOf(features) ?? features).values
    const hasSource = source !== undefined && !isCorpus(source) && (isLocal || isGenerated(source))
    const isCheap = (hasSource && source.kind === 'registry') || byteLength <= sentShare * mostBytesInMemory()
    if ((isCheap && !prefersRecipe) || 4 * byteLength > freeScratchBytes())
      return hasSource ? own : { by: 'value', dataset: datasetArrays(dataset), hash: own.hash }
  }
  const [ofFeatures, ofTarget] = [recipeOf(features), target && recipeOf(target)]
  const { hash } = own
  const reference: DataReference = { by: 'recipe', features: ofFeatures.recipe, ...(ofTarget && { target: ofTarget.recipe }), hash }
  copies.set(reference, [...ofFeatures.files, ...(ofTarget?.files ?? [])])
  return reference
}

function registered(source: DatasetSource): Registered | undefined {
  if (source.kind === 'derived') return registered(source.of)
  return source.kind === 'registry' ? registry[source.id as DatasetId] : undefined
}

const isGenerated = (source: DatasetSource): boolean => registered(source)?.kind === 'generated'

/** A corpus is parsed or generated as a whole, which takes much longer than sending its rows. */
function isCorpus(source: DatasetSource): boolean {
  const found = registered(source)
  return found?.kind === 'files' && found.entry.reader === 'corpus'
}

/** The source of rows that only the driver's process has. It is never read, because `known` finds the rows first. */
const memorySource: DatasetSource = { kind: 'registry', id: 'memory', options: {} }

/** The reference for systems that use no dataset. */
export const noData: DataReference = { by: 'none', hash: 'none' }

/** Returns the dataset of a reference, if this process has it in memory. */
export function heldHere({ hash }: DataReference): Dataset | undefined {
  return known.get(hash)?.deref()
}

/** Loads the dataset of a reference. @throws {ProtocolError} if this host reads other rows than the driver did */
export async function dereference(reference: DataReference): Promise<Dataset> {
  const held = heldHere(reference)
  if (held) return held
  if (reference.by === 'value') return datasetFromArrays(reference.dataset)
  if (reference.by !== 'reference') throw new ConfigError('data: there are no rows — expected a dataset')
  const dataset = await resolveSource(reference.source)
  const hash = fingerprintOf(dataset)
  if (!hasFingerprint(dataset, reference.hash)) {
    throw new ProtocolError(
      `data: ${dataset.name} differs from the driver’s — expected SHA-256 ${reference.hash.slice(0, 12)}…, got ${hash.slice(0, 12)}… (copy the driver’s files to this host)`,
      { expected: reference.hash, got: hash },
    )
  }
  return dataset
}
