/** The driver's side of `WeightFiles`: the initial and the trained values of a large model, in scratch files. */
import { ProtocolError, ShapeError } from '../../base/errors.ts'
import { mappings } from '../../base/memory/mapped.ts'
import { sumOf } from '../../base/sums.ts'
import { formatBytes } from '../../base/text/format.ts'
import { warn } from '../../base/warn.ts'
import { canMapFiles, DiskArrays, largeModelBytes } from '../../data/disk/disk-arrays.ts'
import { scratchFolder } from '../../data/disk/scratch-file.ts'
import type { TrainJob, WeightPlace, WeightPlaces } from '../../engine/job/job.ts'
import { isApart } from '../../engine/parameters/layout.ts'
import { isSpread } from '../../engine/sharding/parameter-shard.ts'
import type { WeightsQuestion } from '../../engine/trainer/weight-files.ts'
import { parameterLength, type ParameterSpec } from '../../nn/parameter.ts'
import type { Spread } from './spread.ts'

type Values = Record<string, Float32Array>

/** The weights of one run. All starts of its workers use the same places. */
export class StoredWeights {
  readonly #disk: DiskArrays
  readonly #specs: readonly ParameterSpec[]
  readonly #results: { readonly trained: WeightPlaces; readonly best?: WeightPlaces }
  /** A mapped array keeps its place only for as long as something refers to it. */
  readonly #initial: Values = {}

  /** Undefined if the weights travel with the job and its results. For replicas on other hosts, that broadcast is faster. */
  static of(job: TrainJob, { workers, isLocal }: Spread): StoredWeights | undefined {
    const apart = job.layout.ranges.filter((range) => isApart(range, job.layout))
    const sizeBytes = 4 * (job.layout.wholeLength + sumOf(apart.map(({ length }) => length)))
    if (sizeBytes < largeModelBytes) return undefined
    const isSplit = isSpread(job.program, workers)
    if (!isSplit && !isLocal) return undefined
    const disk = DiskArrays.forModel(sizeBytes)
    const returned = job.model.parameters.filter((spec) => !apart.some(({ name }) => name === spec.name))
    const trained = disk && reserve(disk, returned)
    const best = disk && job.keepBest ? reserve(disk, returned) : undefined
    if (disk && trained && (best || !job.keepBest)) return new StoredWeights(job, disk, { trained, ...(best && { best }) })
    disk?.file.close()
    const reason = canMapFiles()
      ? `${scratchFolder()} is not a writable folder with ${formatBytes(2 * sizeBytes)} free (set TUTTI_SCRATCH to one)`
      : 'weights can stay on the disk only in the main thread on Linux'
    if (isSplit) warn(`memory: the processes hold all weights of ${job.model.name}, because ${reason}`)
    return undefined
  }

  private constructor({ model, initial }: TrainJob, disk: DiskArrays, results: { trained: WeightPlaces; best?: WeightPlaces }) {
    this.#disk = disk
    this.#specs = model.parameters
    this.#results = results
    for (const spec of model.parameters) {
      const [values, length] = [initial?.[spec.name], parameterLength(spec)]
      if (values === undefined) continue
      if (values.length !== length)
        throw new ShapeError(`train: the values of ${spec.name} do not fit — expected ${length} elements, got ${values.length}`)
      this.#initial[spec.name] = disk.keep(values instanceof Float32Array ? values : Float32Array.from(values))
    }
  }

  /** The job with places instead of its large arrays. */
  placedIn(job: TrainJob, { isLocal }: Spread): TrainJob {
    const small: Values = {}
    const initial: Record<string, WeightPlace> = {}
    for (const [name, values] of Object.entries(this.#initial)) {
      const mapping = mappings.get(values.buffer)
      if (mapping) initial[name] = { file: (mapping.owner as DiskArrays).file.ref, at: mapping.at + values.byteOffset }
      else small[name] = values
    }
    return { ...job, initial: small, stored: { initial, ...this.#results, isLocal } }
  }

  /** Writes the values that a worker on another host has sent. */
  receive({ weights }: WeightsQuestion): void {
    const { file } = this.#disk
    for (const { name, at, bytes } of weights) {
      if (name !== file.ref.name) throw new ProtocolError(`train: a worker sent weights for ${name} — expected those of its run`)
      file.write(bytes, at)
    }
  }

  /** The values that the workers have written. Call it once for each kind, after they have ended. */
  take(kind: 'trained' | 'best'): Values {
    const places = this.#results[kind]!
    const valuesOf = (spec: ParameterSpec) => new Float32Array(this.#disk.bufferAt(places[spec.name]!.at, 4 * parameterLength(spec)))
    return Object.fromEntries(this.#specs.filter(({ name }) => name in places).map((spec) => [spec.name, valuesOf(spec)]))
  }
}

/** The space is taken before the run, so that a full disk cannot lose the trained model. */
function reserve(disk: DiskArrays, specs: readonly ParameterSpec[]): WeightPlaces | undefined {
  const places: Record<string, WeightPlace> = {}
  for (const spec of specs) {
    const at = disk.reserve(4 * parameterLength(spec))
    if (at === undefined) return undefined
    places[spec.name] = { file: disk.file.ref, at }
  }
  return places
}
