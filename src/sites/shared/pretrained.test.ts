import { createHash } from 'node:crypto'
import { expect, it } from 'vitest'
import { bytesOf } from '../../base/memory/bytes-of.ts'
import { mappings } from '../../base/memory/mapped.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { mlp } from '../../nn/models/mlp.ts'
import { pretrainedHash } from './pretrained.ts'

it('hashes mapped weights from their file, with the result that older checkpoints have', () => {
  const whole = mlp([300, 300])
  const { name } = whole.parameters[0]!
  const { model } = new TrainedModel(whole, {}).freeze([name])
  const bytes = bytesOf(Float32Array.from({ length: 300 * 300 }, (_, at) => at))
  // The array has only zeros, so a hash of its pages would differ.
  const mapped = new Float32Array(bytes.length / 4)
  const file = { read: (into: Uint8Array, at: number) => into.set(bytes.subarray(at, at + into.length)) }
  mappings.set(mapped.buffer, { owner: { file, keep: (kept) => kept }, at: 0, release() {} })
  const expected = createHash('sha256').update(`2:{}${name.length}:${name}${bytes.length}:`).update(bytes).digest('base64url')
  expect(pretrainedHash(model, { values: { [name]: mapped }, table: {} })).toBe(expected)
})
