import { Region } from '../../base/memory/region.ts'
import { Segment } from '../../base/memory/segment.ts'
import { type Allocate, countBytes } from '../../base/memory/allocate.ts'

interface Bench {
  readonly segment: Segment
  readonly byteOffset: number
  readonly sizeBytes: number
}

let held: Bench | undefined
let spare: Bench | undefined

/** A borrowed workbench has at least this size, and a larger one is not kept. Pages take memory only when they are used. */
const spareBytes = 2 ** 24

/**
 * Scratch arrays for kernels, for one synchronous task of the calling thread. They are not zeroed, and the next call reuses their memory.
 */
export function workbench<Memory>(layOut: (allocate: Allocate) => Memory): Memory {
  const sizeBytes = countBytes(layOut)
  if (held === undefined || held.sizeBytes < sizeBytes) held = benchOn(Segment.create(Math.max(sizeBytes, 2 ** 20), 'workbench'))
  return layOut(allocatorOf(held))
}

/** Like {@link workbench}, for a task that may wait. The arrays stay valid until `close`, which must be called at most once. */
export function borrowWorkbench<Memory>(layOut: (allocate: Allocate) => Memory): { readonly memory: Memory; close(): void } {
  const sizeBytes = Math.max(spareBytes, countBytes(layOut))
  const isLarge = sizeBytes > spareBytes
  const bench = (!isLarge && spare) || benchOn(Segment.renew(sizeBytes, 'workbench'))
  if (bench === spare) spare = undefined
  const close = (): void => {
    if (isLarge || spare) bench.segment.rest()
    else spare = bench
  }
  return { memory: layOut(allocatorOf(bench)), close }
}

function benchOn(segment: Segment): Bench {
  const { sizeBytes } = segment
  return { segment, byteOffset: segment.allocate('uint8', sizeBytes, 'workbench', false).byteOffset, sizeBytes }
}

function allocatorOf({ segment, byteOffset, sizeBytes }: Bench): Allocate {
  const region = new Region(segment, byteOffset, sizeBytes, 'workbench')
  return (dtype, length, label) => region.allocate(dtype, length, label)
}
