/**
 * Returns a function that computes the power of the frequencies 0 to `size / 2`. Each call overwrites the last result.
 * The even and the odd samples are the two parts of one complex transform, which halves the work.
 * @param size - A power of two
 */
export function powerSpectrum(size: number): (frame: Float64Array) => Float64Array {
  const pairs = size >> 1
  const cosines = Float64Array.from({ length: pairs + 1 }, (_, at) => Math.cos((Math.PI * at) / pairs))
  const sines = cosines.map((_, at) => -Math.sin((Math.PI * at) / pairs))
  const reversed = new Int32Array(pairs)
  for (let at = 1; at < pairs; at++) reversed[at] = (reversed[at >> 1] >> 1) | (at & 1 ? pairs >> 1 : 0)
  const [real, imaginary, power] = [pairs, pairs, pairs + 1].map((length) => new Float64Array(length))
  return (frame) => {
    for (let at = 0; at < pairs; at++) {
      real[at] = frame[2 * reversed[at]]
      imaginary[at] = frame[2 * reversed[at] + 1]
    }
    transform(real, imaginary, cosines, sines)
    for (let at = 0; at <= pairs; at++) {
      const own = at & (pairs - 1)
      const mirrored = -at & (pairs - 1)
      const oddX = imaginary[own] + imaginary[mirrored]
      const oddY = real[mirrored] - real[own]
      const x = real[own] + real[mirrored] + oddX * cosines[at] - oddY * sines[at]
      const y = imaginary[own] - imaginary[mirrored] + oddX * sines[at] + oddY * cosines[at]
      power[at] = (x * x + y * y) / 4
    }
    return power
  }
}

/** The fast Fourier transform of Cooley and Tukey, on values in bit-reversed order. The tables cover half a circle. */
function transform(real: Float64Array, imaginary: Float64Array, cosines: Float64Array, sines: Float64Array): void {
  const { length } = real
  for (let half = 1, step = length; half < length; half <<= 1, step >>= 1)
    for (let k = 0; k < half; k++) {
      const cosine = cosines[k * step]
      const sine = sines[k * step]
      for (let a = k, b = k + half; a < length; a += 2 * half, b += 2 * half) {
        const x = real[b] * cosine - imaginary[b] * sine
        const y = real[b] * sine + imaginary[b] * cosine
        real[b] = real[a] - x
        imaginary[b] = imaginary[a] - y
        real[a] += x
        imaginary[a] += y
      }
    }
}
