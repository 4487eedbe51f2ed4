/**
 * The scores that count as learned. Three seeds of another library run the recipe of a workload. The target is the worst of their scores
 * at 80 % of the budget, or at the end of a single solve, rounded to three digits on the easy side. Never loosen one: a changed target or
 * recipe needs a new `suiteVersion`.
 */
import type { Workload } from './workload.ts'

const byOrigin: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  'PyTorch 2.13': {
    'mlp/mnist': 0.981,
    'lenet-5/mnist': 0.987,
    'resnet-20/cifar10': 0.628,
    'vgg-a-n/cifar10': 0.468,
    'alexnet-n/cifar10': 0.481,
    'lstm-lm/ptb': 374,
    'seq2seq/multi30k': 31,
    'transformer-lm/shakespeare': 1.92,
    'unet/shapes': 0.87,
    'cnn-3d/density': 0.227,
    'gcn/cora': 0.812,
    'ctr-dnn/ctr': 0.514,
    'fed/mnist': 0.904,
  },
  'scikit-surprise 1.1.5': { 'mf-sgd/movielens': 0.895, 'mf/movielens': 0.895 },
  'LightGBM 4.7': { 'gbt/friedman': 1.07 },
  'scikit-learn 1.9.1': {
    'boosting/waveform': 0.814,
    'forest/covtype': 0.845,
    'kmeans/mnist': 39.7,
    'kmeans/blobs': 20,
    'kmeans/blobs-small': 9.73,
    'kmeans/blobs-wide': 97.5,
    'kmeans/blobs-genes': 202,
    'gmm/blobs': -15.6,
    'ols/linear': 0.494,
    'linear/a9a': 0.849,
    'linear-svm/waveform': 0.864,
    'svm/mnist': 0.969,
    'svm/ringnorm': 0.988,
    'pca/mnist': 0.737,
    'bayes/mnist': 0.813,
    'perceptron/waveform': 0.861,
    'boosting/twonorm': 0.956,
  },
}

export const targets: Readonly<Record<string, Workload['target']>> = Object.fromEntries(
  Object.entries(byOrigin).flatMap(([origin, values]) => Object.entries(values).map(([id, value]) => [id, { value, origin }])),
)
