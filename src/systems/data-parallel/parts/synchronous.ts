import type { SystemMetadata } from '../../metadata.ts'

/** The metadata of the systems that sum the whole gradient in every step. */
export const synchronous = {
  family: 'data-parallel',
  maxStaleness: '0',
  evaluates: 'the model, which is the same on all workers',
  formulas: { bytesPerStep: ({ n, p }) => (2 * n * (p - 1)) / p, maxStaleness: () => 0 },
  faultOutcome: 2,
  recovery: { state: 'replicas' },
} as const satisfies Partial<SystemMetadata>
