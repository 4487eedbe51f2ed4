/**
 * The arrays into which lazy rows read their blocks. Each item of a task needs several, and they live too long for the cheap collections of
 * the young generation. So a task worker lends the same ones to all its items.
 */
import { arrayConstructor, bytesPerElement, type DType, type NumericArray } from '../../base/memory/dtype.ts'

/** The size of a block of usual rows. */
const lentBytes = 2 ** 18

/** An item that opens more tensors gets ordinary arrays for the rest. */
const mostLent = 32
const buffers: ArrayBuffer[] = []
/** For each buffer that the current item has, the function that takes it back. */
let loans: (() => void)[] | undefined

/** An array with any content. @param giveUp - Is called when the array may no longer be used */
export function blockArray(dtype: DType, length: number, giveUp: () => void): NumericArray {
  const Values = arrayConstructor(dtype)
  if (!loans || loans.length === mostLent || length * bytesPerElement(dtype) > lentBytes) return new Values(length)
  const at = loans.push(giveUp) - 1
  buffers[at] ??= new ArrayBuffer(lentBytes)
  return new Values(buffers[at], 0, length)
}

/** Lends arrays until the result is disposed. No block that was read in the meantime may be used afterwards. */
export function lendBlockArrays(): Disposable {
  const own: (() => void)[] = []
  loans = own
  return {
    [Symbol.dispose]() {
      for (const giveUp of own) giveUp()
      loans = undefined
    },
  }
}
