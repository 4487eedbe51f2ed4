import { expect, test } from 'vitest'
import { fromArrays } from '../../data/convert/from-arrays.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { standardise } from '../../data/standardise.ts'
import * as nn from '../../nn/index.ts'
import { StandardScaler } from '../../data/preprocessing/standard-scaler.ts'
import type { TrainSpec } from '../options/spec.ts'
import { preprocess } from './preprocess.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import { optim } from '../../nn/optim.ts'

const featureNames = ['size', 'price']
const rows = fromArrays({
  features: [
    [1, 100],
    [2, 300],
  ],
  featureNames,
  target: ['no', 'yes'],
})
/** Lacks a class, and has its columns in another order. */
const other = fromArrays({ features: [[300, 2]], featureNames: featureNames.toReversed(), target: ['yes'] })
const rest = { model: nn.mlp([2, 2]), optimizer: optim.adam(), until: { steps: 1 } }

test.each<[string, Omit<TrainSpec, 'optimizer' | 'until' | 'model'>]>([
  ['scaled rows', { data: standardise(rows) }],
  ['a preparation', { data: rows, prepare: new StandardScaler() }],
])('preprocess treats validation and test rows like the training rows: %s', (_, spec) => {
  const withTest = { ...spec, data: changeDataset(spec.data, { test: other }) }
  const scored = [preprocess({ ...rest, ...spec, validation: other }).spec.validation, preprocess({ ...rest, ...withTest }).spec.data.test]
  for (const set of scored) {
    expect(set).toMatchObject({ featureNames, classes: ['no', 'yes'] })
    expect([...(set as typeof rows).features.values]).toEqual([1, 1])
    expect([...(set as typeof rows).target!.values]).toEqual([1])
  }
})

test('preprocess keeps the scaling of each column when a trained model continues with scaled rows', () => {
  const columns = featureNames.map((name) => ({ name }))
  const turned = fromArrays({
    features: [
      [100, 1],
      [300, 2],
    ],
    featureNames: featureNames.toReversed(),
    target: ['no', 'yes'],
  })
  const { table } = preprocess({ ...rest, model: new TrainedModel(rest.model, {}, { columns }), data: standardise(turned) })
  expect(table).toMatchObject({ columns, scaled: { mean: [1.5, 200], std: [0.5, 100] } })
})
