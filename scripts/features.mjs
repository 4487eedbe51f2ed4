#!/usr/bin/env node
// Finds out which features of a network or its optimiser each system refuses, and writes them to features.json for the pages of the systems.
// tests/engine/features-of-systems.slow.test.ts checks that the accepted features train correctly, and that features.json is up to date.
import { writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { data, nn, optim, train } from '../dist/index.js'
import { systems } from '../dist/systems/index.js'
import { at } from './project.mjs'

const waveforms = await data.load('waveform-21', { rows: 600, testRows: 100 })
const clicks = await data.load('ctr', { rows: 400, testRows: 50 })

const deep = (between = (x) => x) =>
  nn.model('deep', { x: [21] }, ({ x }) => {
    const first = between(nn.relu(nn.dense(x, 64, { name: 'd1' })))
    const second = between(nn.relu(nn.dense(first, 36, { name: 'd2' })))
    return nn.dense(nn.relu(nn.dense(second, 24, { name: 'd3' })), 3, { name: 'd4' })
  })

const table = () =>
  nn.model('clicks', { ids: { shape: [20], dtype: 'int32' } }, ({ ids }) => {
    const rows = ids.builder.add('modulo', [ids], { divisor: 5000 }, 'hash')
    const found = nn.flatten(nn.embedding(rows, 5000, 3, { name: 'fields' }))
    return nn.reshape(nn.dense(nn.relu(nn.dense(found, 8, { name: 'd1' })), 1, { name: 'd2' }), [])
  })

/** The options that add each feature to a plain run. */
export const features = {
  'clipped norm': { gradClipNorm: 0.3 },
  LARS: { optimizer: optim.lars({ learningRate: 1, trust: 0.01 }) },
  LAMB: { optimizer: optim.lamb({ learningRate: 0.01 }) },
  'batch norm': { model: deep((x) => nn.batchNorm(x)) },
  dropout: { model: deep((x) => nn.dropout(x, 0.2)) },
  embeddings: {
    model: table(),
    data: clicks,
    loss: 'binary-cross-entropy',
  },
  'frozen layers': { model: nn.freeze(deep(), ['d1.*', 'd2.*']) },
}

const rings = await data.load('ringnorm', { rows: 600, testRows: 100 })

const images = (between = (x) => x) =>
  nn.model('images', { image: [1, 4, 5] }, ({ image }) => {
    const first = between(nn.relu(nn.conv2d(image, 6, 3, { name: 'd1', padding: 1 })))
    return nn.dense(nn.relu(nn.dense(nn.flatten(first), 24, { name: 'd2' })), 2, { name: 'd3' })
  })

const recurrent = (between = (x) => x) =>
  nn.model('recurrent', { x: [21] }, ({ x }) => {
    const { sequence } = nn.gru(nn.reshape(x, [7, 3]), 6, { name: 'steps', layers: 2 })
    const first = between(nn.relu(nn.dense(nn.flatten(sequence), 24, { name: 'd1' })))
    return nn.dense(first, 3, { name: 'd2' })
  })

const numbered = (between = (x) => x) =>
  nn.model('numbered', { ids: { shape: [4], dtype: 'int32' } }, ({ ids }) => {
    const known = nn.mean(nn.embedding(ids, 40, 12, { name: 'table' }), [1])
    const first = between(nn.relu(nn.dense(known, 24, { name: 'd1' })))
    return nn.dense(first, 3, { name: 'd2' })
  })

const numbers = new Int32Array(2400).map((_, at) => (at * at + 7 * (at >> 2)) % 40)
const ofTable = data.fromArrays({ features: numbers, shape: [600, 4], target: numbers.filter((_, at) => at % 4 === 0).map((id) => id % 3) })

/** Datasets and networks for the systems that split other layers than dense ones. */
const others = {
  oyama: { data: rings, network: images },
  ono: { data: waveforms, network: recurrent },
  p3: { data: ofTable, network: numbered },
}

/** The network that a system needs for a feature. Empty if the default fits, or if the feature is an embedding model that only p3 splits. */
export function networkFor(system, feature) {
  const { data, network } = others[system] ?? {}
  if (network === undefined || (feature === 'embeddings' && system !== 'p3')) return {}
  if (feature === 'batch norm') return { data, model: network((x) => nn.batchNorm(x)) }
  if (feature === 'dropout') return { data, model: network((x) => nn.dropout(x, 0.2)) }
  return { data, model: feature === 'frozen layers' ? nn.freeze(network(), ['d1.*']) : network(), loss: 'cross-entropy' }
}

/** Trains with one feature. @throws {ConfigError} before the start if the system refuses the feature */
export function trainWith(feature, more = {}) {
  return train({
    model: deep(),
    data: waveforms,
    optimizer: optim.sgd({ learningRate: 0.02, momentum: 0.9 }),
    globalBatchSize: 48,
    until: { steps: 20 },
    evaluateEvery: 20,
    seed: 3,
    fabric: 'virtual',
    driver: 'onnxruntime',
    ...features[feature],
    ...more,
  })
}

/** The systems that run a Program for a network on several workers. */
export const spreadSystems = Object.values(systems).filter(({ kind, id }) => kind === 'deep' && id !== 'solo')

/** The file that lists the refused features of each system. */
export const refusedFile = at('scripts/features.json')

async function refusedBy(system) {
  const refused = []
  for (const name of Object.keys(features)) {
    const oneStep = { system, workers: 2, until: { steps: 1 }, evaluateEvery: 1, ...networkFor(system, name) }
    await trainWith(name, oneStep).catch((error) => {
      if (error.code !== 'CONFIG') throw error
      refused.push(name)
    })
  }
  return refused
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const lines = []
  for (const { id } of spreadSystems) lines.push(`  "${id}": ${JSON.stringify(await refusedBy(id)).replaceAll('","', '", "')}`)
  writeFileSync(refusedFile, `{\n${lines.join(',\n')}\n}\n`)
  process.exit()
}
