import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { tempFolder } from '../../../../tests/temp-folder.ts'
import { bindBatch } from '../../graph/bind.ts'
import * as nn from '../../index.ts'
import { findLibrary } from '../onednn/library.ts'
import { anchorsOf } from '../onednn/rules/table.ts'
import { choosePlan } from './choose-plan.ts'
import { evictedOperands, fasterBackend, isPacked } from './kernel-table.ts'
import { trainingGraph } from '../../training-graph.ts'

const folder = tempFolder('table')
const library = findLibrary()
const graphOf = (model: nn.Model) => trainingGraph(model, 'cross-entropy')

describe('the table of kernels', () => {
  const backends = (model: nn.Model, version = '2.6.3') =>
    [8, 16].map((lanes) => fasterBackend(anchorsOf(bindBatch(graphOf(model), 64)), lanes, version))

  test.each([
    [10, 20, 'onnxruntime'],
    [8, 12, 'onednn'],
    [16, 16, 'onednn'],
    [6, 64, 'onednn'],
  ])('with AVX2, runs convolutions of %i and %i filters on %s', (first, second, backend) => {
    const model = nn.model('two', { image: [1, 12, 12] }, ({ image }) =>
      nn.dense(nn.flatten(nn.conv2d(nn.conv2d(image, first, 3), second, 3)), 10),
    )
    expect(backends(model)).toEqual([backend, 'onednn'])
  })

  test('leaves narrow convolutions to ONNX Runtime only with oneDNN 2 and without AVX-512', () => {
    expect(backends(nn.lenet5())).toEqual(['onnxruntime', 'onednn'])
    expect(backends(nn.lenet5(), '3.1.1')).toEqual(['onednn', 'onednn'])
    expect(backends(nn.resnetCifar(20))).toEqual(['onednn', 'onednn'])
    expect(backends(nn.mlp([784, 512, 10]))).toEqual(['onednn', 'onednn'])
  })

  test('packs products depending on the processor', () => {
    const square = { rows: 512, inner: 512, columns: 512, transposeA: false, transposeB: false }
    const choices = (product: typeof square) => ['AMD EPYC', 'Intel(R) Xeon(R)', ''].map((name) => isPacked(product, name))
    expect(choices(square)).toEqual([true, true, true])
    expect(choices({ ...square, transposeA: true })).toEqual([true, false, false])
    expect(choices({ ...square, transposeB: true })).toEqual([false, false, false])
    expect(choices({ ...square, transposeB: true, columns: 10_000 })).toEqual([true, true, true])
  })

  test('copies a weight only if its rows evict each other, and the copy is small and used often', () => {
    const product = { rows: 256, inner: 1024, columns: 1024, transposeA: false, transposeB: false }
    expect(evictedOperands(product)).toBe('second')
    for (const change of [{ columns: 768 }, { rows: 16 }, { rows: 512 }, { inner: 32_000 }, { transposeB: true }])
      expect(evictedOperands({ ...product, ...change }), JSON.stringify(change)).toBe('none')
    expect(evictedOperands({ ...product, transposeA: true })).toBe('both')
  })

  test.runIf(!('problem' in library) && library.instructions.avx2)('decides without measuring, unless that is requested', async () => {
    const options = { batchSize: 64, cacheFile: join(folder, 'plans.json'), remember: true }
    const graph = graphOf(nn.mlp([256, 256, 2]))
    expect(await choosePlan(graph, options)).toEqual({ driver: 'onednn' })
    expect(await choosePlan(graphOf(nn.mlp([4, 8, 2])), options)).toEqual({ driver: 'onnxruntime' })
    expect(existsSync(options.cacheFile)).toBe(false)
    await choosePlan(graph, { ...options, measures: true })
    expect(existsSync(options.cacheFile)).toBe(true)
  })
})
