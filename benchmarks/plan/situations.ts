/** The situations were fixed before any of them was tried. */

export interface Host {
  /** Default: 1. */
  readonly workers?: number
  /** The limit that its control group reports. */
  readonly memoryBytes?: number
  /** The number of other programs that keep its core busy. */
  readonly rivals?: number
}

export interface Situation {
  /** LeNet-5, or the layer sizes of a perceptron. */
  readonly model: 'lenet' | readonly number[]
  readonly globalBatchSize: number
  readonly steps: number
  readonly links: { readonly rate?: string; readonly latencyMs?: number }
  readonly hosts: readonly Host[]
}

const deep = (layers: number, units: number): number[] => [784, ...Array.from({ length: layers }, () => units), 10]

export const situations: Readonly<Record<string, Situation>> = {
  'fast links': { model: 'lenet', globalBatchSize: 128, steps: 80, links: { rate: '1gbit' }, hosts: [{}, {}] },
  'slow links': { model: deep(3, 384), globalBatchSize: 64, steps: 12, links: { rate: '100mbit' }, hosts: [{}, {}] },
  'high latency': { model: deep(4, 256), globalBatchSize: 64, steps: 12, links: { rate: '1gbit', latencyMs: 10 }, hosts: [{}, {}] },
  'little memory': { model: deep(16, 1536), globalBatchSize: 128, steps: 4, links: {}, hosts: [{}, { memoryBytes: 680e6 }] },
  // `dbs` first measures the speeds after 20 steps, which is the quarter that does not count.
  'slow host': { model: 'lenet', globalBatchSize: 256, steps: 80, links: { rate: '1gbit' }, hosts: [{}, { rivals: 2 }] },
  'unequal slots': { model: deep(4, 96), globalBatchSize: 1536, steps: 16, links: { rate: '200mbit' }, hosts: [{ workers: 2 }, {}] },
}
