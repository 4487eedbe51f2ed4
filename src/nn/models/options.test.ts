import { expect, test } from 'vitest'
import * as nn from '../index.ts'

type Build = (options: object) => unknown

/** All built-in models that take options. */
const models: Readonly<Record<string, Build>> = {
  actorCritic: nn.actorCritic as Build,
  albert: nn.albert as Build,
  cnn3d: nn.cnn3d,
  ctrNetwork: nn.ctrNetwork,
  dqn: nn.dqn as Build,
  gcn: nn.gcn as Build,
  graphSage: nn.graphSage as Build,
  gruLm: nn.gruLm,
  inceptionV4: nn.inceptionV4,
  lstmLm: nn.lstmLm,
  matrixFactorisation: nn.matrixFactorisation,
  mobileNetV2: nn.mobileNetV2,
  resAttNet3d: nn.resAttNet3d,
  resnet: (options) => nn.resnet(18, options),
  resnetCifar: (options) => nn.resnetCifar(20, options),
  seq2seq: nn.seq2seq as Build,
  transformerEncoder: nn.transformerEncoder as Build,
  transformerLm: nn.transformerLm as Build,
  transformerSeq2seq: nn.transformerSeq2seq as Build,
  unet: nn.unet,
  vgg: (options) => nn.vgg('A', options),
  wideResnet: (options) => nn.wideResnet(28, 10, options),
}

test.each(Object.entries(models))('%s rejects an unknown option', (name, build) => {
  expect(() => build({ colour: 'red' })).toThrow(`${name}: no option colour — expected `)
})

test('the error names an option with the wrong type', () => {
  expect(() => nn.unet({ classes: 0 })).toThrow('unet: classes cannot be used — expected a positive integer, got 0')
  expect(() => nn.dqn({ state: [4], actions: 2, body: { kind: 'resnet' as 'mlp' } })).toThrow('body: kind cannot be used — expected one of')
  expect(() => nn.lstmLm({ steps: 2.5 })).toThrow('lstmLm: steps cannot be used')
})

test('the error names a missing required option', () => {
  expect(() => (nn.transformerLm as Build)({})).toThrow(
    'transformerLm: vocabulary cannot be used — expected a positive integer, got nothing',
  )
  expect(() => (nn.gcn as Build)({ nodes: 3, features: 2, classes: 2 })).toThrow(
    /^gcn: edges cannot be used — expected a flat list of node pairs, .*, got nothing$/,
  )
})
