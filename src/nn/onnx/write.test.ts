import * as ort from 'onnxruntime-node'
import { describe, expect, test } from 'vitest'
import { ConfigError, DataError, ShapeError } from '../../base/errors.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import { u } from '../../base/rng.ts'
import { compile } from '../runtime/compile.ts'
import { type messages, onnx } from '../../base/files/onnx-proto.ts'
import * as nn from '../index.ts'
import { parameterLength } from '../parameter.ts'
import { initialise } from '../initialise.ts'
import { inferenceGraph, trainingGraph } from '../training-graph.ts'

const everything = nn.model('everything', { image: [2, 9, 8] }, ({ image }) => {
  let h = nn.conv2d(image, 4, 3, { name: 'c1', padding: 1, stride: 2 })
  h = nn.maxPool(nn.relu(h), 2, { stride: 1 })
  h = nn.avgPool(nn.sigmoid(h), [2, 1])
  h = nn.dropout(nn.flatten(h), 0.3)
  h = nn.add(nn.dense(h, 6, { name: 'd1', bias: false }), nn.tanh(nn.dense(h, 6, { name: 'd2' })))
  return nn.reshape(h, [2, 3])
})

function initialised(model: nn.Model, seed = 4): Record<string, Float32Array> {
  const values = Object.fromEntries(model.parameters.map((spec) => [spec.name, new Float32Array(parameterLength(spec))]))
  initialise(model.parameters, seed, values)
  return values
}

describe('exportOnnx', () => {
  test.each([nn.lenet5(), nn.mlp([7, 5, 3]), everything])(
    '$name gives our outputs in ONNX Runtime, for several batch sizes',
    async (model) => {
      const values = initialised(model)
      const file = nn.exportOnnx(model, values)
      const session = await ort.InferenceSession.create(file)
      const [input, shape] = Object.entries(model.inputs)[0] as [string, readonly number[]]
      expect(session.inputNames).toEqual([input])
      for (const batchSize of [1, 3]) {
        await using executable = await compile(inferenceGraph(model), { batchSize, driver: 'reference' })
        const x = Float32Array.from({ length: batchSize * shape.reduce((a, b) => a * b, 1) }, (_, i) => u(1, 1, 0, i) - 0.5)
        const ours = new Float32Array(executable.outputs[0]?.length ?? 0)
        const parameters = Object.fromEntries(Object.entries(values).map(([name, array]) => [`param:${name}`, array as F32]))
        await executable.bind({ ...parameters, [input]: x, output: ours }).run()
        const { output } = await session.run({ [input]: new ort.Tensor('float32', x, [batchSize, ...shape]) })
        expect(output?.dims).toEqual(executable.outputs[0]?.shape)
        const theirs = output?.data as Float32Array
        ours.forEach((value, i) => {
          expect(Math.abs(value - (theirs[i] as number))).toBeLessThan(1e-5)
        })
      }
      await session.release()
    },
  )

  test('rejects values that are missing or too long', () => {
    const model = nn.mlp([2, 2])
    expect(() => nn.exportOnnx(model, {})).toThrow(ConfigError)
    expect(() => nn.exportOnnx(model, { ...initialised(model), 'd1.bias': new Float32Array(3) })).toThrow(ShapeError)
  })
})

describe('importOnnx', () => {
  test('restores the model, including dropout, and its exact parameter values', () => {
    const values = initialised(everything)
    const { model, values: read } = nn.importOnnx(nn.exportOnnx(everything, values))
    expect(model.toJSON()).toEqual(everything.toJSON())
    expect(read).toEqual(values)
    expect(trainingGraph(model, 'mean-squared-error')).toEqual(trainingGraph(everything, 'mean-squared-error'))
  })

  test('rejects invalid, empty and truncated files', () => {
    expect(() => nn.importOnnx(new Uint8Array([1, 2, 3]))).toThrow(DataError)
    expect(() => nn.importOnnx(new Uint8Array())).toThrow(/no model description/)
    const file = nn.exportOnnx(everything, initialised(everything))
    expect(() => nn.importOnnx(file.subarray(0, file.length / 2))).toThrow(DataError)
  })
})

describe('an exported file that another program has rewritten', () => {
  const model = nn.mlp([2, 3, 2])
  const values = Object.fromEntries(
    model.parameters.map((spec) => [spec.name, Float32Array.from({ length: parameterLength(spec) }, (_, i) => Math.cos(2 * i))]),
  )
  const rewritten = (change: (graph: messages.IGraphProto) => void): Uint8Array => {
    const file = onnx.ModelProto.decode(nn.exportOnnx(model, values))
    change(file.graph!)
    return onnx.ModelProto.encode(file).finish()
  }

  test('gives the same model with the new values if the graph is unchanged', () => {
    const read = nn.importOnnx(
      rewritten(({ initializer }) => {
        const bias = initializer!.find(({ name }) => name === 'd2.bias')!
        Object.assign(bias, { rawData: new Uint8Array(), floatData: [5, 6] })
      }),
    )
    expect(read.model.toJSON()).toEqual(model.toJSON())
    expect(read.values['d2.bias']).toEqual(Float32Array.of(5, 6))
  })

  test('is imported from its graph if the graph has changed', () => {
    const read = nn.importOnnx(
      rewritten(({ node }) => {
        node!.find(({ opType }) => opType === 'Relu')!.opType = 'Tanh'
      }),
    )
    expect(read.model.graph.nodes.map(({ op }) => op)).toContain('tanh')
  })
})
