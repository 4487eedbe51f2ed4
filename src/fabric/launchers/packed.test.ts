import { deserialize, serialize } from 'node:v8'
import { expect, it } from 'vitest'
import { movable } from '../../base/memory/movable.ts'
import { inSharedMemory, pack, type Packed, packResult, unpack } from './packed.ts'

const large = new Float32Array(5000).map((_, at) => at)
const value = { name: 'job', large, again: large, small: Float32Array.of(1), ids: new Int32Array(5000).fill(3), more: [large.subarray(7)] }

it('restores a value, also after it was sent to another process', () => {
  expect(unpack(pack(value))).toEqual(value)
  expect(unpack(inSharedMemory(deserialize(serialize(pack(value))) as Packed))).toEqual(value)
})

it('copies a large array into shared memory only once', () => {
  const shared = inSharedMemory(pack(value))
  expect(shared.arrays.map(({ buffer }) => buffer instanceof SharedArrayBuffer)).toEqual([true, true])
  expect((unpack(inSharedMemory(shared)) as typeof value).large).toBe(shared.arrays[0])
})

it('gives a result arrays of its own', () => {
  const result = unpack(packResult(value)) as typeof value
  expect(result).toEqual(value)
  expect(result.large.buffer).not.toBe(large.buffer)
})

it('moves a movable buffer only once', () => {
  movable.add(large.buffer)
  expect(packResult(value).arrays.map(({ buffer }) => buffer === large.buffer)).toEqual([true, false])
})
