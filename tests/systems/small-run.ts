import { data, nn, optim, type RunOptions, train, type TrainRun, type TrainSpec } from '../../dist/index.js'

/** 600 waveforms and a small perceptron: a step takes microseconds, and every gradient matters. */
export const waveform = await data.load('waveform-21', { rows: 600, testRows: 200 })
export const perceptron = nn.mlp([21, 16, 3])

/** The data-parallel systems, with options that make them differ from serial SGD on several workers. */
export const spreadSystems = [
  ['bsp', {}],
  ['bsp', { aggregate: 'parameter-server' }],
  ['hvd', { bucketBytes: 1024 }],
  ['ssp', { staleness: 2 }],
  ['asp', {}],
  ['local', { localSteps: 3 }],
  ['avg1', {}],
] as const

/** Trains the small perceptron, by default with plain SGD. */
export function run(spec: Partial<TrainSpec>, options: RunOptions = {}): Promise<TrainRun> {
  const whole: TrainSpec = {
    model: perceptron,
    data: waveform,
    optimizer: optim.sgd({ learningRate: 0.1 }),
    globalBatchSize: 48,
    until: { steps: 24 },
    evaluateEvery: 12,
    seed: 3,
    ...spec,
  }
  return train(whole, options)
}

/** All parameters in one array, in the order of their names. */
export function flat(result: TrainRun): Float32Array {
  const names = Object.keys(result.model.values).sort()
  const parts = names.map((name) => result.model.values[name] as Float32Array)
  const all = new Float32Array(parts.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const part of parts) {
    all.set(part, at)
    at += part.length
  }
  return all
}

/** ‖a − b‖ / ‖b‖. */
export function distance(a: TrainRun, b: TrainRun): number {
  const [x, y] = [flat(a), flat(b)]
  let off = 0
  let norm = 0
  for (let i = 0; i < y.length; i++) {
    const value = y[i] as number
    off += ((x[i] as number) - value) ** 2
    norm += value * value
  }
  return Math.sqrt(off / norm)
}

/** Whether all parameters have the same bits. */
export function sameBits(a: TrainRun, b: TrainRun): boolean {
  const [x, y] = [new Int32Array(flat(a).buffer), new Int32Array(flat(b).buffer)]
  return x.length === y.length && x.every((word, i) => word === y[i])
}
