import type { SystemMetadata } from '../../metadata.ts'

/** The metadata that most data-parallel systems have in common. */
export const dataParallel = {
  family: 'data-parallel',
  fabrics: ['virtual', 'threads', 'mpi', 'hybrid'],
  faultOutcome: 2,
  workloads: ['lenet-5/mnist', 'mlp/mnist', 'mlp/waveform'],
} as const

/** The metadata of the systems whose workers train one model together, step by step. */
export const oneModel = { ...dataParallel, maxStaleness: '0', evaluates: 'the model, which is the same on all workers' } as const

/** The metadata of the systems that sum the whole gradient in every step. */
export const synchronous = {
  ...oneModel,
  formulas: { bytesPerStep: ({ n, p }) => (2 * n * (p - 1)) / p, maxStaleness: () => 0 },
  recovery: { state: 'replicas' },
} as const satisfies Partial<SystemMetadata>
