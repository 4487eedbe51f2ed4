import { ConfigError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { faultAt } from '../../files/file-fault.ts'
import { allExamples, evenSample, type Example } from '../collection.ts'
import { withRow } from '../media-file.ts'
import type { AudioInput, InputKind } from './input-kind.ts'
import { framesPerSecond, logMel } from './log-mel.ts'
import { cutAtPauses, isSilent, loudestPart } from './loudness.ts'
import { resample } from './resample.ts'
import { soundReader } from './sound-reader.ts'

/** Models for speech use this rate. A new network takes a lower one if most recordings have that. */
const usualRate = 16_000
const melBands = 40
/** The longest input of a new network, for a transcript and for other targets. */
const mostSeconds = { text: 30, other: 10 }
/** A recording that stays whole may be sped up by this factor. */
const mostSpeed = 2

export const audio: InputKind<AudioInput> = {
  async choose(collection, askedRate) {
    const examples = allExamples(collection)
    const isWhole = collection.target === 'text'
    const longest = isWhole ? mostSeconds.text : mostSeconds.other
    const [rates, lengths]: number[][] = [[], []]
    const soundOf = soundReader(undefined, (rate) => 2 * longest * rate)
    for (const file of [...evenSample(examples, 32), ...(isWhole ? likelyLongest(examples) : [])]) {
      const { samples, rate } = await withRow(file, () => soundOf(file))
      rates.push(rate)
      lengths.push(samples.length / rate)
    }
    // Every row is computed at the full length, so the few longest recordings are sped up a little.
    const usual = Math.max(...lengths.slice(0, 32))
    const seconds = Math.min(Math.max(usual, Math.max(...lengths) / 1.5), longest)
    const rate = askedRate ?? Math.min(usualRate, rates.sort((a, b) => a - b)[rates.length >> 1])
    return {
      kind: 'audio',
      rate,
      leastRate: Math.min(rate, ...rates),
      bands: melBands,
      length: 16 * Math.ceil((seconds * framesPerSecond) / 16),
    }
  },
  shapes: '[samples], [bands, frames] or [1, bands, frames]',
  forShape(shape) {
    const own = shape[0] === 1 ? shape.slice(1) : shape
    if (own.length === 1) return { kind: 'audio', rate: usualRate, length: own[0] }
    return own.length === 2 ? { kind: 'audio', rate: usualRate, bands: own[0], length: own[1] } : undefined
  },
  typeOf: ({ bands, length }) => (bands ? { dtype: 'uint8', shape: [1, bands, length] } : { dtype: 'float32', shape: [length] }),
  decoder({ rate, leastRate = 0, bands, length }, fitting, budget) {
    const room = bands ? Math.floor((length * rate) / framesPerSecond) : length
    const rowOf = bands ? logMel(rate, bands, length) : (samples: Float32Array) => padded(samples, length)
    function fitted(samples: Float32Array, path: string): Float32Array[] {
      if (samples.length <= room) return [samples]
      if (fitting === 'loudest') return [loudestPart(samples, room)]
      if (fitting === 'cut') return cutAtPauses(samples, room, rate)
      const most = bands ? mostSpeed * room : room
      if (samples.length <= most) return [samples]
      const [expected, got] = [most, samples.length].map((count) => `${(count / rate).toFixed(1)} s`)
      throw faultAt({ area: 'audio', path }, 'the recording is too long', `at most ${expected}`, got, 'cut it and its text into sentences')
    }
    // The part is chosen first, so that only the samples which the model hears are resampled.
    const soundOf = soundReader(budget, fitting === 'loudest' ? (ofFile) => Math.ceil((room * ofFile) / rate) : undefined)
    return async (file) => {
      const sound = await soundOf(file)
      if (sound.rate < leastRate) throw tooFewSamples(file.path, sound.rate, leastRate)
      const samples = resample(sound, rate)
      return { parts: fitted(samples, file.path).map((part) => rowOf(part)), isSilent: () => isSilent(samples, rate) }
    }
  },
}

/** This is no fault of the file, so a folder does not skip it. */
function tooFewSamples(path: string, rate: number, leastRate: number): ConfigError {
  const what = `audio: ${path} has a lower sample rate than the training recordings`
  return new ConfigError(faultText(what, `at least ${leastRate} Hz`, `${rate} Hz`, `train the model again with --sample-rate ${rate}`))
}

/** The largest files, and those with the longest texts. */
function likelyLongest(examples: readonly Example[]): Example[] {
  const largest = (sizeOf: (example: Example) => number) => examples.toSorted((a, b) => sizeOf(b) - sizeOf(a)).slice(0, 4)
  return [
    ...largest(({ ref, span }) => (span?.end === undefined ? (ref?.sizeBytes ?? 0) : span.end - span.start)),
    ...largest(({ label = '' }) => label.length),
  ]
}

function padded(samples: Float32Array, length: number): Float32Array {
  const row = new Float32Array(length)
  row.set(samples)
  return row
}
