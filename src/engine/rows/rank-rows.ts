/** Loads the rows that the ranks of a process need: into its data segment, or into scratch files for training in passes. */
import { setImmediate } from 'node:timers/promises'
import { throwIfAborted } from '../../base/abort.ts'
import type { Dataset, Tensor } from '../../data/dataset.ts'
import { copyTensor, sparseBlocks } from '../../data/disk/blocks.ts'
import { blockRowsOf, cutRange, emptyArray, lazyTensor, rowLength } from '../../data/disk/lazy-tensor.ts'
import { requireScratch, ScratchFile } from '../../data/disk/scratch-file.ts'
import { readAround, type SomeRows } from '../../data/registry/read-rows.ts'
import { checksumOfRows } from '../../data/rows/row-checksum.ts'
import { countOf, type RowRange, spanOf } from '../../data/rows/row-numbers.ts'
import type { SparseRows } from '../../data/sparse.ts'
import { ProtocolError } from '../../base/errors.ts'
import type { Prepared, ProcessInfo } from '../../fabric/launch.ts'
import type { NumericArray } from '../../base/memory/dtype.ts'
import type { Handle } from '../../base/memory/handle.ts'
import { requireMemory } from '../../base/memory/machine.ts'
import { Segment } from '../../base/memory/segment.ts'
import type { PlacedRows } from './batch-source.ts'
import { dereference, heldHere } from './data-reference.ts'
import { numbersIn, type RowBlock, rowBytesOf, type RowPlan } from './row-plan.ts'
import { RecipeFollower } from '../../data/splits/follow-recipe.ts'
import { layOutProcess, layOutRows, type PlacedSet, type ProcessNeeds } from './row-layout.ts'
import { type RowFiles, RowWindow } from './row-window.ts'

/** The arrays of some rows, or their handles. */
interface RowArrays<Each> {
  readonly features: Each
  readonly targets: Each
  readonly weight?: Each | undefined
  readonly sparse?: Readonly<Record<keyof SparseRows, Each>> | undefined
}

type HeldArrays = RowArrays<Handle>

function mapArrays<From, To>({ features, targets, weight, sparse }: RowArrays<From>, convert: (each: From) => To): RowArrays<To> {
  return {
    features: convert(features),
    targets: convert(targets),
    ...(weight && { weight: convert(weight) }),
    ...(sparse && { sparse: { starts: convert(sparse.starts), columns: convert(sparse.columns), values: convert(sparse.values) } }),
  }
}

/** Rows as handles, so that they can be sent to the threads of the process. */
export interface HeldRows extends Omit<PlacedRows, keyof HeldArrays | 'window'>, HeldArrays {
  /** For training in passes. The windows are listed by world rank. */
  readonly disk?: { readonly files: RowFiles; readonly windowRows: number; readonly windows: Readonly<Record<number, HeldArrays>> }
}

/** The result of {@link placeRows} for the ranks of its process. */
export interface PlacedInfo<Sets extends object> {
  readonly held: { readonly [Name in keyof Sets]: HeldRows }
  /** By world rank. */
  readonly staging: Readonly<Record<number, Handle>>
}

/** A process on another host may have to parse the whole file. The other processes allow for this speed, in bytes per ms. */
const slowestLoading = 5000

/**
 * Makes the data segment of a process and loads the rows that its ranks need.
 * @throws {MemoryError} before anything is read, when it cannot fit
 * @throws {ProtocolError} when this host reads other rows than the driver did
 */
export async function placeRows<Sets extends object>(
  needs: ProcessNeeds<Sets>,
  process: ProcessInfo,
): Promise<Prepared & { readonly info: PlacedInfo<Sets> }> {
  const { stagingBytes, sharedBytes, bytesPerRank } = needs
  const { sets, segmentBytes, usedBytes, diskBytes } = layOutProcess(needs)
  const what = `${process.ranksOnHost} workers with ${needs.what}`
  // The other processes of this host may have loaded their rows already, so they count only while they are small.
  requireMemory(Math.max(usedBytes, Math.min(usedBytes, 2 ** 28) * (process.ranksOnHost / process.ranks.length)), what)
  if (diskBytes > 0) requireScratch(diskBytes, what)
  const segment = Segment.renew(segmentBytes, 'data')
  const held: Record<string, HeldRows> = {}
  for (const set of sets) held[set.name] = await placeIn(segment, set, process)
  const staging = process.ranks.map((rank, index) => {
    const bytes = segment.allocate('uint8', stagingBytes[index]!, `staging of rank ${rank}`)
    return [rank, segment.handleOf(bytes)]
  })
  const info = { held, staging: Object.fromEntries(staging) } as PlacedInfo<Sets>
  const loadingMs = sets.reduce((sum, { rows }) => sum + Math.floor((rows.rows * rowBytesOf(rows)) / slowestLoading), 0)
  return { sharedBytes, bytesPerRank, segments: { data: segment.ref }, info, loadingMs }
}

async function placeIn(segment: Segment, set: PlacedSet, process: ProcessInfo): Promise<HeldRows> {
  const { rows: plan, span } = set
  const width = countOf(set.columns)
  const { rows, targetWidth, units = 1, windowRows = 0 } = plan
  const { windows, ...arrays } = layOutRows(set, process.ranks.length, (dtype, length, label) =>
    segment.allocate(dtype, length, label, label !== 'features'),
  )
  const files = windows && { features: fileOfRun(process), targets: fileOfRun(process) }
  const into = files ?? arrays
  const sparseFiles = files && plan.entries && { starts: fileOfRun(process), columns: fileOfRun(process), values: files.features }
  const sparse = sparseFiles ?? arrays.sparse
  let entries = 0
  for (const range of set.ranges) {
    const { dataset, first } = await openRange(set, range, process)
    const copy = { plan, range, first, place: range.start - span.start, pause: pauses(process) }
    if (sparse) entries = await fillSparse(dataset.features, sparse, entries, copy)
    else await fill(dataset.features, into.features, copy, width < plan.width ? set.columns : undefined)
    if (dataset.target) await fill(dataset.target, into.targets, copy)
    arrays.weight?.set(plan.weight!.subarray(range.start, range.end), copy.place)
  }
  const handles = (of: RowArrays<Values>): HeldArrays => mapArrays(of, (array) => segment.handleOf(array as NumericArray))
  return {
    rows,
    firstRow: span.start,
    width,
    targetWidth,
    units: typeof units === 'number' ? units : units.subarray(span.start, span.end),
    ...plan.normalize,
    ...handles(arrays),
    ...(files && {
      disk: {
        files: {
          features: files.features.ref,
          targets: files.targets.ref,
          rows: countOf(span),
          ...(sparseFiles && { sparse: { starts: sparseFiles.starts.ref, columns: sparseFiles.columns.ref } }),
        },
        windowRows,
        windows: Object.fromEntries(process.ranks.map((rank, index) => [rank, handles(windows[index]!)])),
      },
    }),
  }
}

function fileOfRun({ closed }: ProcessInfo): ScratchFile {
  const file = ScratchFile.create()
  closed.addEventListener('abort', () => file.close())
  return file
}

/** The rows as the learner of one rank sees them, in its own thread. */
export function attachRows({ disk, ...held }: HeldRows, segment: Segment, rank: number): PlacedRows {
  const viewed = (own: typeof held) => ({ ...own, ...mapArrays(own, (handle) => segment.view(handle)) }) as PlacedRows
  const all = viewed(held)
  if (!disk) return all
  return { ...all, window: new RowWindow(viewed({ ...held, ...disk.windows[rank], rows: disk.windowRows }), disk.files, all.weight) }
}

/** Converts a rank's block to positions among the rows of its process. */
export function placedRange({ start, end, weight }: RowBlock, { firstRow = 0 }: PlacedRows): RowBlock {
  return { start: start - firstRow, end: end - firstRow, weight }
}

/** Gets a range of the plan's rows, and checks them if this process has read them itself. */
async function openRange(set: PlacedSet, range: RowRange, process: ProcessInfo): Promise<SomeRows> {
  const { data, rows: plan } = set
  if (heldHere(data) || data.by === 'value' || data.by === 'none') return { dataset: await dereference(data), first: 0 }
  const span = spanOf(numbersIn(plan, range))
  if (data.by === 'reference') return checked(await readAround(data.source, plan, span), set, range)
  const follower = new RecipeFollower(process)
  const features = lazyTensor(await follower.follow(data.features, span))
  const target = data.target && lazyTensor<NonNullable<Dataset['target']>>(await follower.follow(data.target, span))
  const found = { dataset: { features, ...(target && { target }) }, first: 0 }
  return follower.hasReadSource ? checked(found, set, range) : found
}

function checked(found: SomeRows, { rows: plan, ranks }: PlacedSet, range: RowRange): SomeRows {
  for (const rank of plan.checksums ? ranks : []) {
    const { start, end } = plan.blocks[rank]!
    if (start < range.start || end > range.end) continue
    const expected = plan.checksums![rank]!
    const numbers = numbersIn(plan, { start, end })
    const isComplete = spanOf(numbers).end <= found.first + found.dataset.features.shape[0]!
    const got = isComplete ? checksumOfRows(found.dataset, numbers, plan.isSparse, found.first) : 0
    if (expected === got) continue
    const hex = (sum: number): string => sum.toString(16).padStart(8, '0')
    throw new ProtocolError(
      `data: ${plan.name} differs from the driver’s — expected CRC-32 ${hex(expected)} of rows ${start} to ${end - 1}, got ${hex(got)} (copy the driver’s files to this host)`,
      { expected, got, rank },
    )
  }
  return found
}

/** A range of the plan's rows that is copied from a tensor. */
interface Copy {
  readonly plan: RowPlan
  readonly range: RowRange
  /** Number of the tensor's first row. */
  readonly first: number
  /** The position of the first row in the destination. */
  readonly place: number
  readonly pause: () => Promise<void>
}

/** The maximum time between two checks for signals and messages, in ms. */
const busyMs = 50

function pauses({ closed }: ProcessInfo): Copy['pause'] {
  let last = performance.now()
  return async () => {
    if (performance.now() - last > busyMs) {
      await setImmediate()
      last = performance.now()
    }
    throwIfAborted(closed, 'data: loading the rows')
  }
}

async function fill(
  tensor: Tensor,
  into: NumericArray | ScratchFile,
  { plan, range, first, place, pause }: Copy,
  columns?: RowRange,
): Promise<void> {
  const [width, blockRows] = [rowLength(tensor), 4 * blockRowsOf(tensor)]
  const array = into instanceof ScratchFile || columns ? emptyArray(tensor.dtype, blockRows * width) : into
  for (const some of cutRange(range, blockRows)) {
    await pause()
    const at = (place + some.start - range.start) * (columns ? countOf(columns) : width)
    const block = array.subarray(array === into ? at : 0).subarray(0, countOf(some) * width)
    copyTensor(tensor, numbersIn(plan, some), block, first)
    if (array !== into) put(into, columns ? keepColumns(block, width, columns) : block, at)
  }
}

/** Moves the given columns of all rows to the front of the block, and returns that part. */
function keepColumns(block: NumericArray, width: number, { start, end }: RowRange): NumericArray {
  let kept = 0
  for (let at = 0; at < block.length; at += width, kept += end - start) block.copyWithin(kept, at + start, at + end)
  return block.subarray(0, kept)
}

/** Appends the entries of a range after the `before` earlier ones, and returns the new total. */
async function fillSparse(
  features: Dataset['features'],
  into: SparseRows | Readonly<Record<keyof SparseRows, ScratchFile>>,
  before: number,
  { plan, range, first, place, pause }: Copy,
): Promise<number> {
  let [row, filled] = [place, before]
  for (const { starts, columns, values } of sparseBlocks(features, numbersIn(plan, range), first)) {
    // A file may have more entries than an int32 can count.
    put(
      into.starts,
      new Float64Array(starts).map((at) => filled + at),
      row,
    )
    put(into.columns, columns, filled)
    put(into.values, values, filled)
    row += starts.length - 1
    filled += columns.length
    await pause()
  }
  return filled
}

type Values = SparseRows[keyof SparseRows] | NumericArray

function put(into: Values | ScratchFile, values: Values, place: number): void {
  if (into instanceof ScratchFile) into.write(values, place * values.BYTES_PER_ELEMENT)
  else into.set(values, place)
}
