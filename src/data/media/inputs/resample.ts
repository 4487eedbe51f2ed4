import type { Sound } from './wav.ts'

/** The filter is a sinc under a Hann window. It has this many zeros on each side, and `steps` stored values between two zeros. */
const [zeros, steps] = [12, 512]

const filter = Float32Array.from({ length: zeros * steps + 2 }, (_, at) => {
  const angle = (Math.PI * at) / steps
  return at === 0 ? 1 : (Math.sin(angle) / angle) * Math.cos(angle / (2 * zeros)) ** 2
})

/** The samples at another rate, without the frequencies that this rate cannot hold. */
export function resample({ samples, rate }: Sound, newRate: number): Float32Array {
  if (rate === newRate) return samples
  const cutoff = Math.min(1, newRate / rate)
  const reach = zeros / cutoff
  const result = new Float32Array(Math.ceil((samples.length * newRate) / rate))
  for (let i = 0; i < result.length; i++) {
    const centre = (i * rate) / newRate
    const last = Math.min(samples.length - 1, Math.floor(centre + reach))
    let sum = 0
    for (let at = Math.max(0, Math.ceil(centre - reach)); at <= last; at++)
      sum += samples[at] * filter[(Math.abs(at - centre) * cutoff * steps + 0.5) | 0]
    result[i] = sum * cutoff
  }
  return result
}
