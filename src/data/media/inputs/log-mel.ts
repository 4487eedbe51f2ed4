/** Log-mel spectrograms. Saved models depend on every constant here. */
import { powerSpectrum } from './power-spectrum.ts'

export const framesPerSecond = 100
const windowSeconds = 0.025
const lowestHertz = 20
/** A byte of 255 is the loudest value of a recording, and 0 is at least this much quieter. */
const rangeDecibels = 70

const melOf = (hertz: number): number => 2595 * Math.log10(1 + hertz / 700)
const hertzOf = (mel: number): number => 700 * (10 ** (mel / 2595) - 1)

/**
 * Returns a function that writes `[bands, frames]` bytes. Frames after the end of the samples stay 0. If there are too many samples, the
 * frames are further apart, as if the speaker were faster.
 */
export function logMel(rate: number, bands: number, frames: number): (samples: Float32Array) => Uint8Array {
  const length = Math.round(windowSeconds * rate)
  const size = 2 ** Math.ceil(Math.log2(length))
  const window = Float64Array.from({ length }, (_, at) => Math.sin((Math.PI * at) / length) ** 2)
  const filters = melFilters(rate, size, bands)
  const powerOf = powerSpectrum(size)
  const frame = new Float64Array(size)
  const decibels = new Float32Array(bands * frames)
  return (samples) => {
    const hop = Math.max(rate / framesPerSecond, samples.length / frames)
    const used = Math.min(frames, Math.ceil(samples.length / hop))
    // Digital silence stays 0, because it is below this level by more than the range.
    let loudest = -100
    decibels.fill(Number.NEGATIVE_INFINITY)
    for (let t = 0; t < used; t++) {
      cutFrame(samples, Math.round(t * hop) - (length >> 1), window, frame)
      const power = powerOf(frame)
      for (let band = 0; band < bands; band++) {
        const level = 10 * Math.log10(filtered(power, filters[band]))
        decibels[band * frames + t] = level
        if (level > loudest) loudest = level
      }
    }
    const bytes = new Uint8ClampedArray(decibels.length)
    for (let at = 0; at < bytes.length; at++) bytes[at] = 255 * (1 + (decibels[at] - loudest) / rangeDecibels)
    return new Uint8Array(bytes.buffer)
  }
}

function cutFrame(samples: Float32Array, start: number, window: Float64Array, into: Float64Array): void {
  into.fill(0)
  const end = Math.min(window.length, samples.length - start)
  for (let at = Math.max(0, -start); at < end; at++) into[at] = window[at] * samples[start + at]
}

/** The weights of the frequencies from `first` on. */
interface Filter {
  readonly first: number
  readonly weights: Float64Array
}

function filtered(power: Float64Array, { first, weights }: Filter): number {
  let sum = 0
  for (let at = 0; at < weights.length; at++) sum += weights[at] * power[first + at]
  return sum
}

/** Triangles at even distances on the mel scale of HTK. */
function melFilters(rate: number, size: number, bands: number): Filter[] {
  const [low, high] = [melOf(lowestHertz), melOf(rate / 2)]
  const corner = (at: number): number => (hertzOf(low + ((high - low) * at) / (bands + 1)) * size) / rate
  return Array.from({ length: bands }, (_, band) => {
    const [left, top, right] = [corner(band), corner(band + 1), corner(band + 2)]
    const first = Math.ceil(left)
    const weightOf = (bin: number): number => Math.min((bin - left) / (top - left), (right - bin) / (right - top))
    return { first, weights: Float64Array.from({ length: Math.floor(right) + 1 - first }, (_, at) => weightOf(first + at)) }
  })
}
