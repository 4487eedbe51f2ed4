import { describe, expect, it, vi } from 'vitest'
import { UpdateThreads } from '../../dist/base/kernels/update-threads.js'
import { kernelsFor } from '../../src/base/kernels/load.ts'
import { Segment } from '../../src/base/memory/segment.ts'
import { u } from '../../src/base/rng.ts'

describe('an update on several threads', () => {
  type Update = (kernels: ReturnType<typeof kernelsFor>, arrays: Float32Array<ArrayBuffer>[]) => void
  const rms = { learningRate: 0.1, rho: 0.9, epsilonInside: 0, epsilonOutside: 1e-8, momentum: 0.5, decay: 0.01 }
  const updates: Record<string, Update> = {
    sgd: (kernels, [w, g]) => kernels.sgd(w, g, 0.1, 0.01),
    momentum: (kernels, [w, g, a]) => kernels.momentum(w, g, a, 0.1, 0.9, 0.01, true),
    adam: (kernels, [w, g, a, b]) => kernels.adam(w, g, a, b, 0.1, 0.9, 0.999, 1e-8, 3, 0.01, false),
    adagrad: (kernels, [w, g, a]) => kernels.adagrad(w, g, a, 0.1, 1e-8, 0.01),
    rmsprop: (kernels, [w, g, a, b]) => kernels.rmsprop(w, g, a, undefined, b, rms),
  }

  it.each(Object.entries(updates))('of %s has the bits of one thread', async (_, update) => {
    const length = 400_003
    using segment = Segment.create(40 * length, 'update')
    const start = Float32Array.from({ length: length + 4 }, (_, i) => u(9, 1, i, 0))
    const arrays = [0, 1, 2, 3].map(() => segment.allocate('float32', length))
    const bitsAfter = (kernels: Parameters<Update>[0]): Buffer => {
      for (const [i, array] of arrays.entries()) array.set(start.subarray(i, i + length))
      update(kernels, arrays)
      return Buffer.concat(arrays.map(({ buffer, byteOffset, byteLength }) => Buffer.from(buffer, byteOffset, byteLength)))
    }
    const expected = bitsAfter(kernelsFor(segment))
    const threads = new UpdateThreads(segment as never, 3)
    try {
      let isSame = true
      // The threads join one by one, as soon as they have started.
      await vi.waitUntil(
        () => {
          isSame &&= bitsAfter(threads.kernels).equals(expected)
          return !isSame || threads.numHelping === 2
        },
        { timeout: 25_000 },
      )
      expect(isSame).toBe(true)
    } finally {
      await threads.close()
    }
    expect(bitsAfter(threads.kernels).equals(expected)).toBe(true)
    expect(threads.numHelping).toBe(0)
  })
})
