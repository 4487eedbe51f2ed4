import { InferenceSession, Tensor } from 'onnxruntime-node'
import { expect, test } from 'vitest'
import { SVC, SVR } from '../../dist/estimators/index.js'
import { conform } from './conformance.ts'

const whenItStops = { tol: 'only stops earlier', maxIter: 'as above' }
const exact = { tol: 1e-7 }
// Not `scale`, because that uses the unweighted variance of the rows, as in scikit-learn.
const options = { gamma: 0.3 }

conform('svm', {
  SVC: {
    make: (given) => new SVC({ ...exact, ...given }) as never,
    options,
    target: 'classes',
    refuses: 'km-lloyd',
    alike: { ...whenItStops, probability: 'see ensembles.slow.test.ts' },
  },
  SVR: { make: (given) => new SVR({ ...exact, ...given }) as never, options, target: 'values', refuses: 'km-lloyd', alike: whenItStops },
})

test('learns from timestamps beside small numbers, although gamma scale makes all rows nearly equal', async () => {
  const rows = Array.from({ length: 40 }, (_, i) => [1_767_225_600_000 + 1000 * i, (i * 7) % 5])
  const classes = rows.map((_, i) => (i < 20 ? 0 : 1))
  for (const options of [{}, { gamma: 1e-8 }]) {
    const model = await new SVC(options).fit(rows, classes, { fabric: 'virtual' })
    expect(Array.from(model.predict(rows))).toEqual(classes)
    const session = await InferenceSession.create(model.toOnnx())
    const found = await session.run({ x: new Tensor('float64', Float64Array.from(rows.flat()), [40, 2]) })
    expect(Array.from(found['class']!.data as BigInt64Array, Number)).toEqual(classes)
  }
})

test.each(['SVC', 'SVR'] as const)('%s reaches the optimum for columns whose scales differ by a factor of 100,000', async (name) => {
  const z = Array.from({ length: 60 }, (_, i) => [Math.sin(3 * i), Math.cos(5 * i * i)] as const)
  const y = name === 'SVC' ? z.map(([a, b]) => Number(a + 0.5 * b > 0.1)) : z.map(([a, b]) => a + 0.5 * b)
  const make = name === 'SVC' ? SVC : SVR
  // The weight of such a large column costs almost nothing, so an even larger scale changes no prediction.
  const answers = []
  for (const scale of [1e3, 1e5]) {
    const x = z.map(([a, b]) => [a, scale * b])
    const model = await new make({ kernel: 'linear', tol: 1e-4 }).fit(x, y, { fabric: 'virtual' })
    answers.push(Array.from(model instanceof SVC ? model.decisionFunction(x) : model.predict(x)))
  }
  for (const [i, answer] of answers[0]!.entries()) expect(answers[1]![i]).toBeCloseTo(answer, 3)
})

test('predicts a row alone as in a batch, also between the predictions of an SVR without support vectors', async () => {
  const rows = Array.from({ length: 37 }, (_, i) => [Math.sin(i), Math.cos(3 * i)])
  const y = rows.map((_, i) => i % 4)
  const [model, flat] = [await new SVC().fit(rows, y), await new SVR({ epsilon: 2 }).fit(rows, y)]
  const all = model.decisionFunction(rows)
  for (const row of [0, 15, 36]) {
    expect([...flat.predict([rows[row]!])]).toEqual([1.5])
    expect(model.decisionFunction([rows[row]!])).toEqual(all.slice(4 * row, 4 * row + 4))
  }
})
