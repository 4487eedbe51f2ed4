/** Networks for tables, graphs, clicks, ratings and time series. */
import type { Dataset } from '../../data/dataset.ts'
import { changeDataset } from '../../data/make-dataset.ts'
import { windows } from '../../data/series/windows.ts'
import { freeze } from '../../nn/freeze.ts'
import { dense, flatten, lstm } from '../../nn/layers/index.ts'
import { model } from '../../nn/model.ts'
import { ctrNetwork } from '../../nn/models/ctr-network.ts'
import { gcn } from '../../nn/models/gcn.ts'
import { graphSage } from '../../nn/models/graph-sage.ts'
import { matrixFactorisation } from '../../nn/models/matrix-factorisation.ts'
import { mlp } from '../../nn/models/mlp.ts'
import { sampledGcn } from '../../nn/models/sampled-gcn.ts'
import { optim } from '../../nn/optim.ts'
import { schedule } from '../../nn/schedule.ts'
import { classesOf, deepWorkloads } from './workload.ts'

const waveformSgd = optim.sgd({ learningRate: 0.05, momentum: 0.9 })
const graphAdam = optim.adam({ learningRate: 0.01, weightDecay: 5e-4 })
const clickAdagrad = optim.adagrad({ learningRate: 0.1, initialAccumulator: 0.1 })
const ratingSgd = optim.sgd({ learningRate: 1.28, weightDecay: 3e-4 })
const seriesAdam = optim.adam({ learningRate: 0.01 })

const edgesOf = ({ edges }: Dataset): Int32Array => edges?.values ?? new Int32Array(0)

export const tableWorkloads = deepWorkloads([
  {
    id: 'mlp/waveform',
    title: 'a 21-64-3 perceptron on generated waveforms',
    data: 'waveform-21',
    dataOptions: { rows: 6000, testRows: 4000 },
    model: () => mlp([21, 64, 3]),
    recipe: { optimizer: waveformSgd, schedule: schedule.cosine(), globalBatchSize: 64 },
    epochs: 10,
    quickTest: { rows: 600, steps: 60, score: 0.7 },
    source: 'Breiman et al. 1984',
  },
  {
    id: 'gcn/cora',
    title: 'a graph convolutional network on a citation graph',
    data: 'cora',
    defaultSystems: ['solo', 'solo'],
    model: (data) => gcn({ edges: edgesOf(data), nodes: 2708, features: 1433, classes: classesOf(data) }),
    recipe: { optimizer: graphAdam, schedule: schedule.constant(), globalBatchSize: 1 },
    epochs: 200,
    source: 'Kipf, Welling 2017',
  },
  {
    id: 'graphsage/cora',
    title: 'GraphSAGE with mean aggregation on a citation graph',
    data: 'cora',
    defaultSystems: ['solo', 'solo'],
    model: (data) => graphSage({ edges: edgesOf(data), nodes: 2708, features: 1433, classes: classesOf(data) }),
    recipe: { optimizer: graphAdam, schedule: schedule.constant(), globalBatchSize: 1 },
    epochs: 200,
    source: 'Hamilton, Ying, Leskovec 2017',
  },
  {
    id: 'sampled-gcn/cora-drawn',
    title: 'a graph convolutional network on sampled neighbourhoods of a citation graph',
    data: 'cora-drawn',
    model: (data) => {
      const [nodes, features] = data.table!.shape as [number, number]
      return freeze(sampledGcn({ nodes, features, classes: classesOf(data), fanOut: [10, 10] }), 'nodes.weight')
    },
    known: ({ table }) => ({ 'nodes.weight': table!.values }),
    recipe: { optimizer: graphAdam, schedule: schedule.constant(), globalBatchSize: 20 },
    epochs: 5,
    source: 'Hamilton, Ying, Leskovec 2017',
  },
  {
    id: 'ctr-dnn/ctr',
    title: 'a click network on twenty embedded fields, generated clicks',
    data: 'ctr',
    model: () => ctrNetwork(),
    recipe: { optimizer: clickAdagrad, schedule: schedule.constant(), globalBatchSize: 256, loss: 'binary-cross-entropy' },
    epochs: 2,
    source: 'Cheng et al. 2016',
  },
  {
    id: 'wide-ctr-dnn/ctr',
    title: 'a click network whose tables have a million rows, generated clicks',
    data: 'ctr',
    dataOptions: { values: 50_000, testRows: 2000 },
    model: () => ctrNetwork({ ids: 1_000_000, width: 16 }),
    recipe: { optimizer: clickAdagrad, schedule: schedule.constant(), globalBatchSize: 256, loss: 'binary-cross-entropy' },
    epochs: 2,
    source: 'Cheng et al. 2016',
  },
  {
    id: 'mf-sgd/movielens',
    title: 'biased matrix factorisation of film ratings, as a network',
    data: 'movielens',
    model: () => matrixFactorisation(),
    recipe: { optimizer: ratingSgd, schedule: schedule.constant(), globalBatchSize: 256, loss: 'mean-squared-error' },
    epochs: 20,
    source: 'Koren, Bell, Volinsky 2009',
  },
  {
    id: 'lstm/demand',
    title: 'an LSTM that forecasts 14 days of generated demand from the last 28',
    data: 'demand',
    convert: (data) => windows(changeDataset(data, { dates: ['year'], test: undefined }), { time: 'x0', horizon: 14 }).train,
    model: ({ features, target }) =>
      model('lstm-forecast', { x: features.shape.slice(1) }, ({ x }) => dense(flatten(lstm(x, 16).state), target!.shape[1]!)),
    recipe: { optimizer: seriesAdam, schedule: schedule.cosine(), globalBatchSize: 64, loss: 'mean-squared-error' },
    epochs: 10,
    source: 'Hochreiter, Schmidhuber 1997',
  },
])
