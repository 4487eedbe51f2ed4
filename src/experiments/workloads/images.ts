/** Networks for images and volumes. */
import { alexnetNarrow } from '../../nn/models/alexnet.ts'
import { cnn3d } from '../../nn/models/cnn3d.ts'
import { inceptionNarrow } from '../../nn/models/inception.ts'
import { lenet5 } from '../../nn/models/lenet5.ts'
import { mlp } from '../../nn/models/mlp.ts'
import { resAttNet3d } from '../../nn/models/res-att-net.ts'
import { resnetCifar } from '../../nn/models/resnet-cifar.ts'
import { unet } from '../../nn/models/unet.ts'
import { vggNarrow } from '../../nn/models/vgg.ts'
import { wideResnet } from '../../nn/models/wide-resnet.ts'
import { optim } from '../../nn/optim.ts'
import { schedule, type ScheduleSpec } from '../../nn/schedule.ts'
import { deepWorkloads } from './workload.ts'

/** SGD with momentum 0.9. */
const sgd = (learningRate: number, weightDecay = 0) => optim.sgd({ learningRate, momentum: 0.9, weightDecay })
const adam = (learningRate: number) => optim.adam({ learningRate })
const cosine = schedule.cosine()

const flipAndShift = { flip: true, shift: 4 } as const

const residual = (depth: number, rate: ScheduleSpec = cosine) => ({
  id: `resnet-${depth}/cifar10`,
  title: `ResNet-${depth} on small photographs, with random flips and shifts`,
  data: 'cifar10' as const,
  model: () => resnetCifar(depth),
  recipe: { optimizer: sgd(0.1, 1e-4), schedule: rate, globalBatchSize: 64, augmentation: flipAndShift },
  epochs: 30,
  source: 'He, Zhang, Ren, Sun 2016',
})

export const imageWorkloads = deepWorkloads([
  {
    id: 'lenet-5/mnist',
    title: 'LeNet-5 on handwritten digits',
    data: 'mnist',
    model: lenet5,
    recipe: { optimizer: sgd(0.05), schedule: cosine, globalBatchSize: 128 },
    epochs: 10,
    source: 'LeCun, Bottou, Bengio, Haffner 1998',
  },
  {
    id: 'mlp/mnist',
    title: 'a 784-512-256-10 perceptron on handwritten digits',
    data: 'mnist',
    model: () => mlp([784, 512, 256, 10]),
    recipe: { optimizer: sgd(0.05), schedule: cosine, globalBatchSize: 128 },
    epochs: 10,
    source: 'Dean et al. 2012',
  },
  {
    id: 'wide-mlp/mnist',
    title: 'a perceptron with five layers of 2,048 units on 6,000 handwritten digits',
    data: 'mnist',
    dataOptions: { rows: 6000, testRows: 500 },
    model: () => mlp([784, 2048, 2048, 2048, 2048, 2048, 10]),
    recipe: { optimizer: sgd(0.01), schedule: cosine, globalBatchSize: 32 },
    epochs: 2,
    source: 'Cireşan, Meier, Gambardella, Schmidhuber 2010',
  },
  residual(20),
  residual(32),
  // ResNet-110 needs a warm-up before it learns at the full rate (section 4.2 of the paper).
  residual(110, schedule.warmup(400, cosine)),
  {
    id: 'wrn-28-10/cifar10',
    title: 'a wide residual network on small photographs, with random flips and shifts',
    data: 'cifar10',
    model: () => wideResnet(),
    recipe: {
      optimizer: optim.sgd({ learningRate: 0.1, momentum: 0.9, nesterov: true, weightDecay: 5e-4 }),
      schedule: cosine,
      globalBatchSize: 64,
      augmentation: flipAndShift,
    },
    epochs: 10,
    source: 'Zagoruyko, Komodakis 2016',
  },
  {
    id: 'vgg-a-n/cifar10',
    title: 'a narrow VGG-A on small photographs',
    data: 'cifar10',
    model: () => vggNarrow(),
    recipe: { optimizer: sgd(0.01, 5e-4), schedule: schedule.warmup(124, cosine), globalBatchSize: 64, gradClipNorm: 5 },
    epochs: 20,
    source: 'Simonyan, Zisserman 2015',
  },
  {
    id: 'alexnet-n/cifar10',
    title: 'a narrow AlexNet of two groups on small photographs, doubled',
    data: 'cifar10',
    model: () => alexnetNarrow(),
    recipe: { optimizer: sgd(0.01, 5e-4), schedule: schedule.warmup(124, cosine), globalBatchSize: 64, gradClipNorm: 5 },
    epochs: 15,
    source: 'Krizhevsky, Sutskever, Hinton 2012',
  },
  {
    id: 'inception-n/cifar10',
    title: 'a narrow Inception v4, one block of each kind, on small photographs',
    data: 'cifar10',
    model: () => inceptionNarrow(),
    recipe: { optimizer: sgd(0.05, 5e-4), schedule: schedule.warmup(124, cosine), globalBatchSize: 64 },
    epochs: 15,
    source: 'Szegedy, Ioffe, Vanhoucke, Alemi 2017',
  },
  {
    id: 'unet/shapes',
    title: 'U-Net that finds generated shapes under noise',
    data: 'shapes',
    model: () => unet(),
    recipe: { optimizer: adam(1e-3), schedule: cosine, globalBatchSize: 16, loss: 'cross-entropy', metric: 'meanIou' },
    epochs: 8,
    source: 'Ronneberger, Fischer, Brox 2015',
  },
  {
    id: 'cnn-3d/density',
    title: 'a 3-D network that predicts the spectral slope of generated density fields',
    data: 'density',
    model: () => cnn3d(),
    recipe: { optimizer: adam(1e-3), schedule: cosine, globalBatchSize: 16, loss: 'mean-squared-error' },
    epochs: 10,
    source: 'Mathuriya et al. 2018',
  },
  {
    id: 'res-att-net-3d/density',
    title: 'a 3-D residual attention network that predicts the spectral slope of generated density fields',
    data: 'density',
    model: () => resAttNet3d({ classes: 1 }),
    recipe: { optimizer: adam(1e-3), schedule: cosine, globalBatchSize: 16, loss: 'mean-squared-error' },
    epochs: 10,
    source: 'Zhang et al. 2021',
  },
])
