import { ConfigError } from '../../base/errors.ts'
import type { F32, NumericArray } from '../../base/memory/dtype.ts'
import { edgePrefix } from '../../nn/graph/graph.ts'
import { exchangedPart } from '../parameters/layout.ts'
import type { FrameRing } from './frame-ring.ts'
import type { TrainerParts } from './trainer-parts.ts'

/** Finds the arrays that the instructions of a Program name, and takes them back from a device unless the instructions work there. */
export function namedArrays({ bound, device, onDevices, job: { layout } }: TrainerParts, frames: FrameRing) {
  const mirror = onDevices ? undefined : device?.mirror

  /** A flat array of which only the tail is sure to be up to date. @throws {ConfigError} if there is none with this name */
  function withTail(name: string, ago?: number): F32 {
    if (name === 'gradients' || name === 'parameters') return bound[name]
    const found = name === 'slot 0' ? bound.slots[0] : (bound.arrays[name] ?? frames.memory(ago).copies[name])
    if (found !== undefined) return found
    throw new ConfigError(
      `${name}: no such array — expected one that the Program declares, or a state of the optimiser (momentum has \`slot 0\`)`,
    )
  }

  function array(
    name: string,
    { bucket, ago }: { readonly bucket?: number | undefined; readonly ago?: number | undefined } = {},
  ): NumericArray {
    const found = frames.memory(ago).values[name] ?? exchangedPart(layout, withTail(name, ago), bucket)
    return mirror?.takeBack(found) ?? found
  }

  function flat(name: string, ago?: number): F32 {
    const found = withTail(name, ago)
    mirror?.takeBack(found.subarray(0, layout.length))
    return found
  }

  const elements = (name: string, ago?: number): F32 =>
    name.startsWith(edgePrefix) ? (array(name, { ago }) as F32) : flat(name, ago).subarray(0, layout.length)

  return { withTail, array, flat, elements }
}

export type NamedArrays = ReturnType<typeof namedArrays>
