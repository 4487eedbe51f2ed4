import { type ArrayOf, arrayConstructor, type DType } from './dtype.ts'
import { allocationBytes } from './handle.ts'

/** Returns a new array, usually in a region of a segment. `label` names the array in error messages. */
export type Allocate = <D extends DType>(dtype: D, length: number, label: string) => ArrayOf[D]

/** Allocates outside any segment. */
export const allocatePlain: Allocate = (dtype, length) => new (arrayConstructor(dtype))(length) as never

export const allocateEmpty: Allocate = (dtype, _, label) => allocatePlain(dtype, 0, label)

/** Returns the bytes that `layOut` would allocate. It gets empty arrays. */
export function countBytes(layOut: (allocate: Allocate) => void): number {
  let bytes = 0
  layOut((dtype, length, label) => {
    bytes += allocationBytes(dtype, length)
    return allocateEmpty(dtype, length, label)
  })
  return bytes
}
