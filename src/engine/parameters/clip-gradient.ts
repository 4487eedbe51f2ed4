import type { Kernels } from '../../base/kernels/kernels.ts'
import type { F32 } from '../../base/memory/dtype.ts'
import type { ParameterLayout, ParameterRange } from './layout.ts'

/** The clipping options of a job. */
export interface ClipLimits {
  readonly gradClipNorm?: number | undefined
  readonly gradClipValue?: number | undefined
}

/** The parts to clip. Changes of running statistics are not gradients, so they are left out. */
function partsOf(gradient: F32, ranges: readonly ParameterRange[]): F32[] {
  return ranges.filter(({ update }) => update === 'optimizer').map(({ offset, length }) => gradient.subarray(offset, offset + length))
}

/**
 * Limits each element to ±gradClipValue and then the Euclidean norm to gradClipNorm, in place, where they are set.
 * @see Pascanu, Mikolov, Bengio, On the difficulty of training recurrent neural networks, ICML 2013
 */
export function clipGradient(kernels: Kernels, gradient: F32, { ranges }: ParameterLayout, limits: ClipLimits): void {
  clipValues(kernels, gradient, ranges, limits)
  if (limits.gradClipNorm !== undefined) clipNorm(kernels, gradient, ranges, limits.gradClipNorm, squaresOf(kernels, gradient, ranges))
}

export function clipValues(kernels: Kernels, gradient: F32, ranges: readonly ParameterRange[], { gradClipValue }: ClipLimits): void {
  if (gradClipValue !== undefined) for (const part of partsOf(gradient, ranges)) kernels.clamp(part, gradClipValue)
}

/** The square of the norm of some parameters' gradients. */
export function squaresOf(kernels: Kernels, gradient: F32, ranges: readonly ParameterRange[]): number {
  return partsOf(gradient, ranges).reduce((sum, part) => sum + kernels.dot(part, part), 0)
}

/** @param squares - The squared norm of the whole gradient, of which `gradient` may be a shard */
export function clipNorm(kernels: Kernels, gradient: F32, ranges: readonly ParameterRange[], most: number, squares: number): void {
  const norm = Math.sqrt(squares)
  if (norm > most) for (const part of partsOf(gradient, ranges)) kernels.scale(most / norm, part)
}
