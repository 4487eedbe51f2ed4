/**
 * Differential privacy for single rows.
 *
 *   each step:   L ← each row with probability q;   g ← (Σ_{x ∈ L} ∇l(x)·min(1, C / ‖∇l(x)‖) + N(0, σ²C²)) / (q·n)
 *
 * @see Abadi et al., Deep learning with differential privacy, ACM CCS 2016, algorithm 1
 */
import type { F32, I32 } from '../../base/memory/dtype.ts'
import type { Kernels } from '../../base/kernels/kernels.ts'
import type { LocalTraining } from '../roles/local-training.ts'
import type { Task } from '../roles/role.ts'
import { secretRng } from './secret-rng.ts'

/** The private steps of one round. */
export interface RowPrivacy {
  /** σ, as a multiple of `clip`. */
  readonly noise: number
  /** q */
  readonly sampleRate: number
  readonly steps: number
  /** C, the maximum norm of the gradient of one row. */
  readonly clip: number
}

/**
 * Writes the private gradient of one step to the gradients of the network. Neither the sample nor the noise comes from the seed.
 * @param training - It must be compiled for batches of one row
 * @param sum - A buffer with the length of the trainable parameters, which `kernels` can access
 */
export function* privateGradient(
  training: LocalTraining,
  rows: I32,
  { noise, sampleRate, clip }: RowPrivacy,
  sum: F32,
  kernels: Kernels,
): Task {
  const gradient = training.network.memory.gradients.subarray(0, sum.length)
  sum.fill(0)
  for (let at = 0; at < rows.length; at++) {
    if (secret.uniform() >= sampleRate) continue
    yield* training.gradient(rows.subarray(at, at + 1), 1)
    const norm = Math.sqrt(kernels.dot(gradient, gradient))
    if (Number.isFinite(norm)) kernels.axpy(Math.min(1, clip / (norm + 1e-6)), gradient, sum)
  }
  for (let i = 0; i < sum.length; i++) gradient[i] = (sum[i]! + noise * clip * secret.normal()) / (sampleRate * rows.length)
}

const secret = secretRng()
