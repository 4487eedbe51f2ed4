/** Finds the loud and the quiet parts of a recording. */

/** The start of the `length` consecutive samples with the most energy, or with `sign` −1, the least. */
function extremeStart(samples: Float32Array, length: number, sign: 1 | -1): number {
  let [gain, best, start] = [0, 0, 0]
  for (let end = length; end < samples.length; end++) {
    gain += sign * (samples[end] ** 2 - samples[end - length] ** 2)
    if (gain <= best) continue
    best = gain
    start = end - length + 1
  }
  return start
}

export function loudestPart(samples: Float32Array, length: number): Float32Array {
  const start = extremeStart(samples, length, 1)
  return samples.subarray(start, start + length)
}

export function energyOf(samples: Float32Array): number {
  let energy = 0
  for (let at = 0; at < samples.length; at++) energy += samples[at] * samples[at]
  return energy
}

/** Speech at a low gain still has twice this root mean square in its loudest moment. */
const faintLevel = 0.002

/** Whether a recording has no sound, or is too short for one. */
export function isSilent(samples: Float32Array, rate: number): boolean {
  const moment = Math.ceil(rate / 40)
  if (samples.length < moment) return true
  return energyOf(loudestPart(samples, moment)) < moment * faintLevel ** 2
}

/** Each part ends in the quietest tenth of a second of its second half. Silence between the parts is left out. */
export function cutAtPauses(samples: Float32Array, room: number, rate: number): Float32Array[] {
  const half = Math.ceil(room / 2)
  const pause = Math.min(room - half, Math.round(rate / 10))
  // The network hears every part equally loud, so it would find words in faint noise.
  const faint = samples.reduce((most, sample) => Math.max(most, Math.abs(sample)), 0) / 100
  const parts: Float32Array[] = []
  for (let rest = samples; ;) {
    const sound = rest.findIndex((sample) => Math.abs(sample) > faint)
    if (sound < 0) return parts
    rest = rest.subarray(Math.max(0, sound - (pause >> 1)))
    const end = rest.length > room ? half + extremeStart(rest.subarray(half, room), pause, -1) + (pause >> 1) : rest.length
    parts.push(rest.subarray(0, end))
    rest = rest.subarray(end)
  }
}
