import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { InferenceSession, Tensor } from 'onnxruntime-node'
import { describe, expect, it } from 'vitest'
import {
  GaussianNB,
  KNeighborsClassifier,
  LabelPropagation,
  LabelSpreading,
  LinearSVC,
  LogisticRegression,
  loadEstimator,
  PCA,
  Pipeline,
  SelfTrainingClassifier,
  StandardScaler,
} from '../../dist/estimators/index.js'
import { data, rowsToLabel } from '../../dist/index.js'
import { tempFolder } from '../temp-folder.ts'

interface Golden {
  readonly estimator: string
  readonly options: object
  readonly nIter: number
  readonly probabilities: number[]
}

const read = (name: string): unknown => JSON.parse(readFileSync(new URL(`../golden/estimators/${name}.json`, import.meta.url), 'utf8'))
const { x, classes } = read('rows') as { x: number[][]; classes: number[] }
const golden = read('few-labels') as {
  new: number[][]
  graphs: (Golden & { distributions: number[] })[]
  selfTraining: (Golden & { transduction: number[]; labeledIter: number[]; condition: string })[]
}
const y = classes.map((label, row) => (row % 7 === 0 ? label : -1))
const names = y.map((label) => ['a', 'b', 'c'][label] ?? null)
const folder = tempFolder('few-labels')
const here = { fabric: 'virtual' } as const

function distance(a: ArrayLike<number>, b: ArrayLike<number>): number {
  expect(a.length).toBe(b.length)
  return Math.max(...Array.from(a, (value, at) => Math.abs(value - b[at]!)))
}

describe('label propagation', () => {
  it.each(golden.graphs)('equals scikit-learn: $estimator $options', async ({ estimator, options, ...expected }) => {
    const model = await (estimator === 'LabelSpreading' ? new LabelSpreading(options) : new LabelPropagation(options)).fit(x, y, here)
    expect(model.nIter_).toBe(expected.nIter)
    expect(distance(model.labelDistributions_, expected.distributions)).toBeLessThan(1e-4)
    expect(distance(model.predictProba(golden.new), expected.probabilities)).toBeLessThan(1e-4)
  })

  it.each(['knn', 'rbf'] as const)('learns the same with three workers: %s', async (kernel) => {
    const fitted = (workers: number) => new LabelSpreading({ kernel }).fit(x, y, { ...here, workers })
    expect(distance((await fitted(3)).labelDistributions_, (await fitted(1)).labelDistributions_)).toBeLessThan(1e-12)
  })

  it('follows a chain past a nearer label, and leaves a separate group unknown', async () => {
    const chain = Array.from({ length: 10 }, (_, i) => [i, 0])
    const near = [0, 1, 2].map((i) => [9 + i / 10, 3])
    const far = [0, 1, 2].map((i) => [100 + i, 100])
    const labels = [5, ...Array<number>(9).fill(-1), 8, 8, -1, -1, -1, -1]
    const model = await new LabelPropagation({ kernel: 'knn', nNeighbors: 3 }).fit([...chain, ...near, ...far], labels, here)
    expect([...model.transduction_]).toEqual([...Array<number>(10).fill(5), 8, 8, 8, -1, -1, -1])
    expect(distance(model.predictProba([[101, 100]]), [1 / 3, 2 / 3])).toBeLessThan(1e-12)
  })

  it('rejects too many rows for rbf, and too many neighbours', async () => {
    const many = { values: new Float32Array(16_001), rows: 16_001 }
    const labels = Int32Array.from(many.values, (_, row) => row % 2)
    await expect(new LabelSpreading().fit(many, labels)).rejects.toThrow(/at most 16000 rows, got 16001 \(set kernel to knn\)/)
    await expect(new LabelSpreading({ kernel: 'knn', nNeighbors: 151 }).fit(x, y)).rejects.toThrow(/at most 150/)
  })
})

describe('SelfTrainingClassifier', () => {
  it.each(golden.selfTraining)('equals scikit-learn: $estimator $options', async ({ estimator: kind, options, ...expected }) => {
    const estimator = kind === 'GaussianNB' ? new GaussianNB() : new LogisticRegression({ tol: 1e-10, maxIter: 1000 })
    const model = await new SelfTrainingClassifier({ ...options, estimator }).fit(x, y, here)
    expect([...model.transduction_]).toEqual(expected.transduction)
    expect([...model.labeledIter_]).toEqual(expected.labeledIter)
    expect(model.nIter_).toBe(expected.nIter)
    expect(model.terminationCondition_.toLowerCase()).toBe(expected.condition.replace('_', ''))
    expect(distance(model.predictProba(golden.new), expected.probabilities)).toBeLessThan(1e-4)
    expect(estimator.isFitted).toBe(false)
  })

  it('takes a pipeline whose predictions are promises', async () => {
    const estimator = new Pipeline([new StandardScaler(), new KNeighborsClassifier({ nNeighbors: 3 })])
    const model = await new SelfTrainingClassifier({ estimator, maxIter: 1 }).fit(x, names, here)
    expect(await model.predict(x)).toEqual(await model.estimator_.predict(x))
    expect(model.labeledIter_).toContain(1)
  })

  it('rejects a classifier without probabilities', () => {
    expect(() => new SelfTrainingClassifier({ estimator: new LinearSVC() })).toThrow(/with predictProba/)
  })
})

describe.each([
  ['rbf', () => new LabelPropagation({ maxIter: 20 })],
  ['knn', () => new LabelSpreading({ kernel: 'knn' })],
  ['self-training', () => new SelfTrainingClassifier({ estimator: new GaussianNB(), maxIter: 2 })],
] as const)('%s', (_, make) => {
  it('reads −1, null and a dataset alike, and scores only labelled rows', async () => {
    const ofNumbers = await make().fit(x, y, here)
    const ofNames = await make().fit(x, names, here)
    const ofDataset = await make().fit(data.fromArrays({ features: x, target: names, unlabelled: 'keep' }), here)
    expect([ofNumbers.classes_, ofNames.classes_]).toEqual([
      [0, 1, 2],
      ['a', 'b', 'c'],
    ])
    for (const model of [ofNames, ofDataset]) expect(model.transduction_).toEqual(ofNumbers.transduction_)
    const isLabelled = (_: unknown, row: number): boolean => y[row] !== -1
    expect(ofNames.score(x, names)).toBe(ofNumbers.score(x.filter(isLabelled), y.filter(isLabelled)))
  })

  it('predicts the same in a pipeline after save and load, and as ONNX', async () => {
    const model = await new Pipeline([new PCA({ nComponents: 3 }), make()]).fit(x, names, here)
    const expected = model.predictProba(golden.new)
    const path = join(folder, 'model.safetensors')
    model.save(path)
    const loaded = loadEstimator(path) as unknown as typeof model
    expect(loaded.predictProba(golden.new)).toEqual(expected)
    expect(loaded.estimator_.transduction_).toEqual(model.estimator_.transduction_)
    const session = await InferenceSession.create(model.toOnnx())
    const found = await session.run({ x: new Tensor('float32', Float32Array.from(golden.new.flat()), [golden.new.length, 4]) })
    expect(distance(found['probabilities']!.data as Float32Array, expected)).toBeLessThan(1e-3)
  })

  it('rejects invalid input with one line', async () => {
    await expect(
      make().fit(
        x,
        y.map(() => -1),
      ),
    ).rejects.toThrow(/too few classes have a label — expected at least 2, got 0/)
    await expect(
      make().fit(
        x,
        y.map((label) => Math.min(label, 0)),
      ),
    ).rejects.toThrow(/expected at least 2, got 1/)
    await expect(make().fit(x, y.slice(1))).rejects.toThrow(/y has the wrong length/)
    await expect(make().fit(x, y.with(3, 0.5))).rejects.toThrow(/got 0.5 in row 3/)
    await expect(make().fit(x.with(3, [1, Number.NaN, 1, 1]), y, here)).rejects.toThrow(/expected finite numbers, got NaN/)
  })
})

it('leaves −1 a class for other estimators, which reject a dataset with unlabelled rows', async () => {
  expect((await new GaussianNB().fit(x, y, here)).classes_).toEqual([-1, 0, 1, 2])
  const rows = data.fromArrays({ features: x, target: y, unlabelled: 'keep' })
  await expect(new GaussianNB().fit(rows)).rejects.toThrow(/GaussianNB: arrays has unlabelled rows — .* none in row 1/)
})

describe('rowsToLabel', () => {
  const ranks = {
    margin: ([first, second]: number[]) => first! - second!,
    'least-confidence': ([first]: number[]) => first!,
    entropy: (p: number[]) => p.reduce((sum, each) => sum + each * Math.log(each), 0),
  }

  it.each(['margin', 'least-confidence', 'entropy'] as const)('names the most doubtful rows: %s', async (strategy) => {
    const open = [...y.keys()].filter((row) => y[row] === -1)
    const model = await new GaussianNB().fit(data.labelledRows(data.fromArrays({ features: x, target: y, unlabelled: 'keep' })), here)
    const all = model.predictProba(x)
    const sorted = (row: number): number[] => [...all.subarray(3 * row, 3 * row + 3)].sort((a, b) => b - a)
    const expected = open.sort((a, b) => ranks[strategy](sorted(a)) - ranks[strategy](sorted(b))).slice(0, 8)
    const found = await rowsToLabel(new GaussianNB(), x, { ...here, y: names, count: 8, strategy })
    expect(found.map(({ row }) => row)).toEqual(expected)
    expect(found.map(({ guess }) => guess)).toEqual(expected.map((row) => 'abc'[model.predict(x)[row]!]))
    expect(found.map(({ certainty }) => certainty)).toEqual(expected.map((row) => sorted(row)[0]))
  })

  it.each(['committee', 'random'] as const)('names the same rows with any number of workers: %s', async (strategy) => {
    const { features, target } = await data.load('waveform-21', { rows: 900, testRows: 0 })
    const rows = { values: features.values, rows: 900 }
    const few = Array.from(target!.values, (label, row) => (row < 30 ? label : -1))
    const model = new Pipeline(['auto', new LogisticRegression()])
    const found = await rowsToLabel(model, rows, { y: few, strategy })
    expect(await rowsToLabel(model, rows, { y: few, strategy, workers: 3 })).toEqual(found)
    expect(found.filter(({ row }) => row >= 30)).toHaveLength(10)
  })

  it('lets a committee name rows on which its members disagree', async () => {
    const meanCertainty = async (strategy: 'committee' | 'random'): Promise<number> =>
      (await rowsToLabel(new GaussianNB(), x, { ...here, y, strategy })).reduce((sum, { certainty }) => sum + certainty! / 10, 0)
    expect(await meanCertainty('committee')).toBeLessThan((await meanCertainty('random')) - 0.15)
  })

  it('covers the table until two classes have a label', async () => {
    const groups = Array.from({ length: 60 }, (_, row) => [100 * (row % 3) + Math.sin(row), 100 * (row % 3) + Math.cos(row)])
    const groupsOf = async (options: object) => (await rowsToLabel(new GaussianNB(), groups, options)).map(({ row }) => row % 3).sort()
    expect(await groupsOf({ count: 3 })).toEqual([0, 1, 2])
    expect(await groupsOf({ count: 2, y: groups.map((_, row) => (row === 1 ? 'yes' : null)) })).toEqual([0, 2])
  })

  it('names no more rows than there are, and ignores a class without labels', async () => {
    expect(await rowsToLabel(new GaussianNB(), x, { y: classes })).toEqual([])
    const target = classes.map((label, row) => (row === 4 ? -1 : label + 1))
    const rows = data.fromArrays({ features: x, target, classes: ['unseen', 'a', 'b', 'c'], unlabelled: 'keep' })
    expect(await rowsToLabel(new GaussianNB(), rows, here)).toMatchObject([{ row: 4, guess: 'abc'[classes[4]!] }])
  })
})
