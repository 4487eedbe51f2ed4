import { appendFileSync, existsSync } from 'node:fs'
import { expect, it } from 'vitest'
import * as nn from '../../../nn/index.ts'
import { TrainedModel } from '../../../nn/inference/trained-model.ts'
import { openNetwork } from '../open-answerer.ts'
import { offerModel, receiveModel } from './sent-model.ts'

it('fetches the model from the driver if this host has another file, and leaves no copy', async () => {
  const doubling = new TrainedModel(nn.mlp([1, 1]), { 'd1.weight': Float32Array.of(2), 'd1.bias': Float32Array.of(0) })
  using offered = offerModel(await openNetwork(doubling, {}), false)
  appendFileSync(offered.sent.files[0].path, 'the driver sends only the bytes before these')
  await using received = await receiveModel(offered.sent)
  expect(existsSync(received.file!)).toBe(false)
  expect(await received.model.predictRows([[21]])).toEqual([{ prediction: 42 }])
})
