import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { OnnxModel } from '../../dist/estimators/index.js'
import { file as smallFile } from '../onnx-file.ts'
import { OnnxBuilder } from '../../src/base/files/onnx.ts'

const at = (name: string): string => fileURLToPath(new URL(`../golden/estimators/${name}`, import.meta.url))
const read = (name: string): unknown => JSON.parse(readFileSync(at(name), 'utf8'))
const { x } = read('rows.json') as { x: [number, number, number, number][] }
const converted = read('converted.json') as Record<string, { answers: (string | number)[]; probabilities?: number[] }>
interface Combined {
  readonly file: string
  readonly classes: readonly (string | number)[]
  readonly answers: readonly (string | number)[]
  readonly probabilities: readonly number[]
}
const combined = read('combined.json') as Readonly<Record<string, Combined>>
const table = x.map(([a, b, third]) => ({ job: third > 1 ? 'cook' : 'clerk', b, a }))

describe('models from skl2onnx', () => {
  it.each([
    ['forest', x],
    ['prepared', table],
  ] as const)('predict what they predict in Python: %s', async (name, rows) => {
    const model = OnnxModel.read(at(`converted-${name}.onnx`))
    const { answers, probabilities } = converted[name]!
    expect(model.classes_).toEqual(['high', 'low', 'middle'])
    expect(Array.from(await model.predict(rows), (number) => model.classes_[number])).toEqual(answers)
    const off = (await model.predictProba(rows)).map((share, i) => Math.abs(share - probabilities![i]!))
    expect(Math.max(...off)).toBeLessThan(1e-5)
  })

  it.each(Object.entries(combined))(
    'choose among the classes of the whole model: %s',
    async (_, { file, classes, answers, probabilities }) => {
      const path = join(mkdtempSync(join(tmpdir(), 'tutti-converted-')), 'model.onnx')
      writeFileSync(path, Buffer.from(file, 'base64'))
      const model = OnnxModel.read(path)
      expect(model.classes_).toEqual(classes)
      const found = Array.from(await model.predict(x.slice(0, 12)))
      expect(typeof classes[0] === 'string' ? found.map((number) => classes[number]) : found).toEqual(answers)
      expect(model.hasProbabilities).toBe(probabilities.every((share) => share >= 0 && share <= 1))
      const shares = await model.predictProba(x.slice(0, 12))
      expect(shares).toHaveLength(probabilities.length)
      for (const [i, share] of shares.entries()) expect(share).toBeCloseTo(probabilities[i]!, 4)
    },
  )

  it('predict values', async () => {
    const model = OnnxModel.read(at('converted-boosted.onnx'))
    const { answers } = converted['boosted']!
    const off = (await model.predict(x)).map((value, i) => Math.abs(value - (answers[i] as number)))
    expect(Math.max(...off)).toBeLessThan(1e-5)
    await expect(model.predictProba(x)).rejects.toThrow('gives no probabilities')
  })

  it('report a graph that fails at run time with one line', async () => {
    const onnx = new OnnxBuilder()
    onnx.input('x', ['batch', 4], 'float32')
    onnx.node('Reshape', ['x', onnx.constant([7, 3], [2], 'int64')], {}, ['value'])
    onnx.output('value', [7, 3], 'float32')
    const path = join(mkdtempSync(join(tmpdir(), 'tutti-converted-')), 'odd.onnx')
    writeFileSync(path, onnx.finish('odd'))
    const error = await OnnxModel.read(path)
      .predict(x)
      .catch((reason: Error) => reason)
    expect(error).toMatchObject({ code: 'BACKEND', message: expect.stringMatching(/^onnxruntime: odd failed — [^\n]+$/) as string })
  })

  it('files that are missing or not ONNX are rejected with one line', () => {
    expect(() => OnnxModel.read(at('rows.json'))).toThrow(/cannot read .*rows.json — expected an ONNX file/)
    expect(() => OnnxModel.read(at('nothing.onnx'))).toThrow(/cannot read .*nothing.onnx — expected an ONNX file, got none/)
  })
})

describe('answers that a converted model cannot give', () => {
  /** The class is 1 if the only feature is positive. The second output is (−x, x), or its softmax. */
  const signOf = (transform: 'Identity' | 'Softmax', inputType = 1): OnnxModel => {
    const nodes = [
      ['Cast', ['x'], ['value'], { to: 1 }],
      ['MatMul', ['value', 'w'], ['both']],
      [transform, ['both'], ['probabilities']],
      ['ArgMax', ['both'], ['position'], { axis: 1, keepdims: 0 }],
      ['Gather', ['classes', 'position'], ['label']],
    ] as const
    const weights = {
      w: [
        [1, 2],
        [-1, 1],
      ],
      classes: [[2], [0, 1]],
    } as const
    const bytes = smallFile({ nodes, inputs: { x: ['N', 1] }, inputType, weights, outputs: ['label', 'probabilities'] })
    return OnnxModel.fromBytes(bytes, 'sign.onnx')
  }

  it('decision values are not shown as probabilities', async () => {
    expect(await signOf('Identity').predictRows([[2], [-3]])).toEqual([{ prediction: 1 }, { prediction: 0 }])
    expect((await signOf('Softmax').predictRows([[2]]))[0]!.probability).toBeCloseTo(1 / (1 + Math.exp(-4)), 5)
  })

  it('a missing value gives an error instead of an arbitrary class', async () => {
    await expect(signOf('Softmax').predictRows([[Number.NaN]])).rejects.toThrow(/fill its missing values|NaN/)
    await expect(signOf('Softmax', 7).predict([[Number.NaN]])).rejects.toThrow(/x of sign — expected integers, got NaN/)
  })
})
