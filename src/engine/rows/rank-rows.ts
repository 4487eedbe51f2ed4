import type { Dataset } from '../../data/dataset.ts'
import { lazyTensor } from '../../data/disk/lazy-tensor.ts'
import { requireScratch } from '../../data/disk/scratch-file.ts'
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
import { numbersIn, type RowBlock, rowBytesOf } from './row-plan.ts'
import { RecipeFollower } from '../../data/splits/follow-recipe.ts'
import { layOutProcess, layOutRows, type PlacedSet, type ProcessNeeds } from './row-layout.ts'
import { type RowFiles, RowWindow } from './row-window.ts'
import { RowLoader, type Values } from './row-loader.ts'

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
  const { rows, targetWidth, weight, units = 1, windowRows = 0 } = plan
  const { windows, ...arrays } = layOutRows(set, process.ranks.length, (dtype, length, label) =>
    segment.allocate(dtype, length, label, label !== 'features'),
  )
  const features = new RowLoader(set, process, arrays.sparse ?? arrays.features, windows !== undefined)
  const targets = new RowLoader(set, process, arrays.targets, windows !== undefined)
  for (const range of set.ranges) {
    const follower = new RecipeFollower(process)
    const { dataset, first } = await openRange(set, range, follower)
    await features.load(dataset.features, range, first, width < plan.width ? set.columns : undefined)
    if (dataset.target) await targets.load(dataset.target, range, first)
    if (weight instanceof Float64Array) arrays.weight!.set(weight.subarray(range.start, range.end), range.start - span.start)
    else if (weight) await new RowLoader(set, process, arrays.weight!, false).load(lazyTensor(await follower.follow(weight, range)), range)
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
    ...(windows && {
      disk: {
        files: { features: features.stretches, targets: targets.stretches, rows: countOf(span) },
        windowRows,
        windows: Object.fromEntries(process.ranks.map((rank, index) => [rank, handles(windows[index]!)])),
      },
    }),
  }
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
async function openRange(set: PlacedSet, range: RowRange, follower: RecipeFollower): Promise<SomeRows> {
  const { data, rows: plan } = set
  if (heldHere(data) || data.by === 'value' || data.by === 'none') return { dataset: await dereference(data), first: 0 }
  const span = spanOf(numbersIn(plan, range))
  if (data.by === 'reference') {
    const read = await readAround(data.source, plan, span)
    const difference = differenceOf(read, set, range)
    if (difference) throw difference
    return read
  }
  const features = lazyTensor(await follower.follow(data.features, span))
  const target = data.target && lazyTensor<NonNullable<Dataset['target']>>(await follower.follow(data.target, span))
  const found = { dataset: { features, ...(target && { target }) }, first: 0 }
  if (!follower.hasReadSource || !differenceOf(found, set, range)) return found
  follower.skipSource()
  return await openRange(set, range, follower)
}

function differenceOf(found: SomeRows, { rows: plan, ranks }: PlacedSet, range: RowRange): ProtocolError | undefined {
  for (const rank of plan.checksums ? ranks : []) {
    const { start, end } = plan.blocks[rank]!
    if (start < range.start || end > range.end) continue
    const expected = plan.checksums![rank]!
    const numbers = numbersIn(plan, { start, end })
    const isComplete = spanOf(numbers).end <= found.first + found.dataset.features.shape[0]!
    const got = isComplete ? checksumOfRows(found.dataset, numbers, plan.isSparse, found.first) : 0
    if (expected === got) continue
    const hex = (sum: number): string => sum.toString(16).padStart(8, '0')
    return new ProtocolError(
      `data: ${plan.name} differs from the driver’s — expected CRC-32 ${hex(expected)} of rows ${start} to ${end - 1}, got ${hex(got)} (copy the driver’s files to this host)`,
      { expected, got, rank },
    )
  }
  return undefined
}
