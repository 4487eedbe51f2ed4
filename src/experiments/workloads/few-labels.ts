/** Workloads for learning with few labels. */
import type { Dataset } from '../../data/dataset.ts'
import { smallCnn } from '../../nn/models/small-cnn.ts'
import { optim } from '../../nn/optim.ts'
import { schedule } from '../../nn/schedule.ts'
import { type OwnWorkload, type Recipe, waveforms, type Workload } from './workload.ts'

/** The hyperparameters of `ssl-fixmatch`. */
const fixmatchRecipe: Recipe = {
  optimizer: optim.sgd({ learningRate: 0.05, momentum: 0.9, nesterov: true, weightDecay: 5e-4 }),
  schedule: schedule.cosine(),
  globalBatchSize: 32,
  gradClipNorm: 2,
}

/** The length of a run on the user's images. A step visits `ratio` batches, which is the default of the system. */
const own = { steps: 1000, ratio: 4, leastEpochs: 5 } as const

/** Gives a workload for the user's images the hyperparameters of `ssl-fixmatch`. */
export function forFixmatch(workload: OwnWorkload, { rows }: Dataset): OwnWorkload {
  const globalBatchSize = Math.min(fixmatchRecipe.globalBatchSize, rows)
  const epochs = Math.max(own.leastEpochs, Math.ceil((own.steps * own.ratio * globalBatchSize) / rows))
  return { ...workload, recipe: { ...fixmatchRecipe, globalBatchSize }, epochs }
}

const propagation = {
  kind: 'statistic',
  defaultSystems: ['ssl-labelprop', 'ssl-labelprop'],
  source: 'Zhou et al. 2003',
  scoring: { none: 'the result labels only the training rows, and the system scores these against the hidden labels' },
} as const
const active = {
  kind: 'statistic',
  defaultSystems: ['al-pool', 'al-pool'],
  source: 'Settles 2009',
  scoring: { none: 'the result is a list of rows to label and no model' },
} as const
const pendigits = { data: 'pendigits', dataOptions: { testRows: 0 } } as const

export const fewLabelWorkloads: readonly Workload[] = [
  {
    kind: 'deep',
    id: 'cnn/mnist-few',
    title: 'a small convolutional network on 6,000 handwritten digits, of which ssl-fixmatch sees 40 labels',
    data: 'mnist',
    dataOptions: { rows: 6000, testRows: 2000 },
    defaultSystems: ['ssl-fixmatch', 'ssl-fixmatch'],
    model: () => smallCnn([1, 28, 28], 10),
    recipe: fixmatchRecipe,
    systemOptions: { labelsPerClass: 4 },
    epochs: 12,
    quickTest: { rows: 200, steps: 15, score: 0.3, systemOptions: { ratio: 1 } },
    source: 'Sohn et al. 2020',
  },
  {
    ...propagation,
    ...pendigits,
    id: 'labelprop/pendigits',
    title: 'label spreading on 7,494 pen-written digits with 100 labels',
    maxSteps: 100,
    systemOptions: { labelsPerClass: 10, neighbours: 10, alpha: 0.9 },
  },
  {
    ...propagation,
    ...waveforms(4000),
    id: 'labelprop/waveform',
    title: 'label spreading on 4,000 generated waves with 30 labels',
    maxSteps: 100,
    systemOptions: { labelsPerClass: 10, neighbours: 10, alpha: 0.9 },
    quickTest: { rows: 600, steps: 12, score: 0.6 },
  },
  {
    ...active,
    ...pendigits,
    id: 'active/pendigits',
    title: 'active learning of pen-written digits, from 20 to 220 labels',
    maxSteps: 41,
    systemOptions: { labelsPerClass: 2, count: 5 },
  },
  {
    ...active,
    ...waveforms(4000),
    id: 'active/waveform',
    title: 'active learning of three classes of generated waves, from 6 to 206 labels',
    maxSteps: 21,
    systemOptions: { labelsPerClass: 2, count: 10 },
    quickTest: { rows: 600, steps: 4, score: 0.6 },
  },
]
