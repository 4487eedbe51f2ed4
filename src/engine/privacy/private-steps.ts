/**
 * Differential privacy for single rows, or for persons.
 *
 *   each step:   L ← each row with probability q;   g ← (Σ_{x ∈ L} ∇l(x)·min(1, C / ‖∇l(x)‖) + N(0, σ²C²)) / (q·n)
 *
 * With persons, x is a person, and l(x) is the sum over their rows. n stays the number of rows, because that of the persons is secret.
 *
 * @see Abadi et al., Deep learning with differential privacy, ACM CCS 2016, algorithm 1
 */
import { groupBy } from '../../base/group-by.ts'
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
  /** C, the maximum norm of the gradient of one row or person. */
  readonly clip: number
}

/** The positions of the rows of each person. @param persons - The person of each row */
export const rowsByPerson = (persons: Uint32Array | I32): number[][] => groupBy([...persons.keys()], (row) => persons[row])

/** The rows of a private training, and two buffers with the length of the trainable parameters, which `kernels` can access. */
export interface PrivateRows {
  readonly rows: I32
  /** For each person: the positions of their rows in `rows`. */
  readonly persons: readonly (readonly number[])[]
  readonly ofPerson: F32
  readonly sum: F32
  readonly kernels: Kernels
}

/**
 * Writes the private gradient of one step to the gradients of the network. Neither the sample nor the noise comes from the seed.
 * @param training - It must be compiled for batches of one row
 */
export function* privateGradient(
  training: LocalTraining,
  { rows, persons, ofPerson, sum, kernels }: PrivateRows,
  { noise, sampleRate, clip }: RowPrivacy,
): Task {
  const gradient = training.network.memory.gradients.subarray(0, sum.length)
  sum.fill(0)
  for (const person of persons) {
    if (secret.uniform() >= sampleRate) continue
    ofPerson.fill(0)
    for (const at of person) {
      yield* training.gradient(rows.subarray(at, at + 1), 1)
      kernels.axpy(1, gradient, ofPerson)
    }
    const norm = Math.sqrt(kernels.dot(ofPerson, ofPerson))
    if (Number.isFinite(norm)) kernels.axpy(Math.min(1, clip / (norm + 1e-6)), ofPerson, sum)
  }
  for (let i = 0; i < sum.length; i++) gradient[i] = (sum[i]! + noise * clip * secret.normal()) / (sampleRate * rows.length)
}

const secret = secretRng()
