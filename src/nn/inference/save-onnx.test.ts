import { existsSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as ort from 'onnxruntime-node'
import { expect, test } from 'vitest'
import { tempFolder } from '../../../tests/temp-folder.ts'
import { loadModel } from './trained-model.ts'
import * as nn from '../index.ts'
import { saveOnnx } from './save-onnx.ts'
import { parameterLength } from '../parameter.ts'
import { initialise } from '../initialise.ts'

const folder = tempFolder('save')
const model = nn.mlp([30, 40, 20])
const values = Object.fromEntries(model.parameters.map((spec) => [spec.name, new Float32Array(parameterLength(spec))]))
initialise(model.parameters, 1, values)

test('a saved file has the bytes of exportOnnx, and every loaded parameter has its own buffer', () => {
  const path = join(folder, 'whole.onnx')
  expect(saveOnnx(path, model, values)).toBe(statSync(path).size)
  expect(readFileSync(path).equals(nn.exportOnnx(model, values))).toBe(true)
  expect(existsSync(`${path}.data`)).toBe(false)
  const loaded = loadModel(path).values
  expect(loaded).toEqual(values)
  for (const array of Object.values(loaded)) expect(array.buffer.byteLength).toBe(array.byteLength)
})

test('above the limit of ONNX, the weights go to a second file, which tutti and ONNX Runtime read', async () => {
  const path = join(folder, 'large.onnx')
  saveOnnx(path, model, values, { classes: ['a'] }, 8000)
  expect(statSync(path).size).toBeLessThan(8000)
  await using loaded = loadModel(path)
  expect([loaded.model.toJSON(), loaded.values, loaded.classes]).toEqual([model.toJSON(), values, ['a']])
  const x = Float32Array.from({ length: 30 }, (_, i) => Math.sin(i))
  const session = await ort.InferenceSession.create(path)
  const { output } = await session.run({ x: new ort.Tensor('float32', x, [1, 30]) })
  await session.release()
  for (const [i, value] of (await loaded.predict(x)).values.entries()) expect(output!.data[i]).toBeCloseTo(value, 4)
  writeFileSync(`${path}.data`, 'other', { flag: 'r+' })
  expect(() => loadModel(path)).toThrow('the file with the weights is damaged')
  rmSync(`${path}.data`)
  expect(() => loadModel(path)).toThrow(/cannot read .*large.onnx.data/)
})

test('a file that is cut inside its graph gives an error of one line', () => {
  const path = join(folder, 'cut.onnx')
  saveOnnx(path, model, values)
  for (let length = 8000; length > 10; length -= 331) {
    truncateSync(path, length)
    expect(() => loadModel(path)).toThrow(/^import: .*cut.onnx: \d+ bytes are not an ONNX file — .*$/)
  }
})
