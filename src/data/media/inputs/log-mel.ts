/** Log-mel spectrograms. Saved models depend on every constant here. */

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

/** The fast Fourier transform of Cooley and Tukey. `size` is a power of two, and each call overwrites the last result. */
function powerSpectrum(size: number): (frame: Float64Array) => Float64Array {
  const cosines = Float64Array.from({ length: size / 2 }, (_, at) => Math.cos((2 * Math.PI * at) / size))
  const sines = Float64Array.from({ length: size / 2 }, (_, at) => -Math.sin((2 * Math.PI * at) / size))
  const reversed = new Int32Array(size)
  for (let at = 1; at < size; at++) reversed[at] = (reversed[at >> 1] >> 1) | (at & 1 ? size >> 1 : 0)
  const [real, imaginary] = [new Float64Array(size), new Float64Array(size)]
  return (frame) => {
    for (let at = 0; at < size; at++) real[at] = frame[reversed[at]]
    imaginary.fill(0)
    for (let half = 1, step = size >> 1; half < size; half <<= 1, step >>= 1)
      for (let k = 0; k < half; k++) {
        const cosine = cosines[k * step]
        const sine = sines[k * step]
        for (let a = k, b = k + half; a < size; a += 2 * half, b += 2 * half) {
          const x = real[b] * cosine - imaginary[b] * sine
          const y = real[b] * sine + imaginary[b] * cosine
          real[b] = real[a] - x
          imaginary[b] = imaginary[a] - y
          real[a] += x
          imaginary[a] += y
        }
      }
    for (let at = 0; at <= size >> 1; at++) real[at] = real[at] * real[at] + imaginary[at] * imaginary[at]
    return real
  }
}
