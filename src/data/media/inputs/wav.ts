/**
 * Reads WAV files with integer or floating-point samples. Other encodings are left to ffmpeg.
 * The library audio-decode finds no samples after a tag of odd length, accepts a truncated file, and adds 6 MB to an installation.
 */
import { faultAt } from '../../files/file-fault.ts'
import { energyOf } from './loudness.ts'

/** One channel, with samples from −1 to 1. `rate` is in samples per second. */
export interface Sound {
  readonly samples: Float32Array
  readonly rate: number
}

type ReadSample = (view: DataView, at: number) => number

/** The keys are the format tag and the bytes of one sample. */
const encodings: Readonly<Record<string, ReadSample | undefined>> = {
  '1:1': (view, at) => (view.getUint8(at) - 128) / 2 ** 7,
  '1:2': (view, at) => view.getInt16(at, true) / 2 ** 15,
  '1:3': (view, at) => ((view.getInt8(at + 2) << 16) | view.getUint16(at, true)) / 2 ** 23,
  '1:4': (view, at) => view.getInt32(at, true) / 2 ** 31,
  '3:4': (view, at) => view.getFloat32(at, true),
  '3:8': (view, at) => view.getFloat64(at, true),
}

const extensibleTag = 0xfffe
/** A program that writes to a pipe cannot know the size of its samples, and gives 0 or at least this number. */
const unknownSize = 0x7ff0_0000
/** Some recorders count their header as samples. */
const sparedBytes = 128
const rates = { least: 1000, most: 768_000 }

/**
 * Averages all channels. If they cancel each other, the loudest one is taken.
 * @returns undefined for another format or encoding
 * @throws {DataError} if the file is damaged
 */
export function readWav(bytes: Uint8Array, path: string): Sound | undefined {
  const layout = wavLayout(bytes, path)
  if (!layout) return undefined
  const samples = mixed(new DataView(bytes.buffer, bytes.byteOffset, bytes.length), layout)
  if (layout.sampleBytes >= 4 && !Number.isFinite(energyOf(samples))) throw damaged(path, 'finite samples', 'NaN or infinity')
  return { samples, rate: layout.rate }
}

interface Layout extends Format {
  readonly headerBytes: number
  /** The bytes of one sample in all channels. */
  readonly frameBytes: number
  readonly frames: number
}

const damaged = (path: string, expected: string, got: string): Error =>
  faultAt({ area: 'audio', path }, 'the recording is damaged', expected, got, 'fetch it again, or remove it')

/** Reads only the header. */
export function wavLayout(bytes: Uint8Array, path: string): Layout | undefined {
  const textAt = (at: number): string => String.fromCharCode(...bytes.subarray(at, at + 4))
  if (textAt(0) === 'RIFX' && bytes[35] === 24) throw rareEncoding(path)
  if (textAt(0) !== 'RIFF' || textAt(8) !== 'WAVE') return undefined
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  let format: Format | undefined
  for (let start = 20; start <= bytes.length;) {
    const [name, size, left] = [textAt(start - 8), view.getUint32(start - 4, true), bytes.length - start]
    if (name === 'fmt ' && size >= 16 && size <= left) {
      if (misreadTags.includes(view.getUint16(start, true))) throw rareEncoding(path)
      format = formatAt(view, start, size)
    }
    if (name === 'data') {
      if (!format) return undefined
      const { rate } = format
      if (rate < rates.least || rate > rates.most) throw damaged(path, `${rates.least} to ${rates.most} samples per second`, String(rate))
      if (size < unknownSize && size > left + sparedBytes) throw damaged(path, `${size} bytes of samples`, String(left))
      const frameBytes = format.channels * format.sampleBytes
      return { ...format, headerBytes: start, frameBytes, frames: Math.floor(Math.min(size || left, left) / frameBytes) }
    }
    start += 8 + size + (size % 2)
  }
  throw damaged(path, 'samples after the header', 'none')
}

/** ffmpeg gives wrong samples for NMS ADPCM and G.721, and for 24 bits with the highest byte first. */
const misreadTags = [0x38, 0x40]

const rareEncoding = (path: string): Error =>
  faultAt({ area: 'audio', path }, 'the encoding cannot be read', 'a usual one', 'a rare one', 'convert it with sndfile-convert -pcm16')

interface Format {
  readonly channels: number
  readonly rate: number
  readonly sampleBytes: number
  readonly read: ReadSample
}

function formatAt(view: DataView, start: number, size: number): Format | undefined {
  const field = (offset: number): number => view.getUint16(start + offset, true)
  const tag = field(0) === extensibleTag && size >= 26 ? field(24) : field(0)
  const channels = field(2)
  const sampleBytes = field(12) / channels
  const read = 8 * sampleBytes >= field(14) ? encodings[`${tag}:${sampleBytes}`] : undefined
  return read && { channels, rate: view.getUint32(start + 4, true), sampleBytes, read }
}

/** The mean of channels in opposite phase keeps less than this share of their energy. */
const leastEnergy = 0.05

function mixed(view: DataView, { headerBytes: start, frames, channels, sampleBytes, read }: Layout): Float32Array {
  // ffmpeg gives such samples for most recordings of speech.
  const first = view.byteOffset + start
  if (channels === 1 && read === encodings['3:4']) return new Float32Array(view.buffer.slice(first, first + 4 * frames))
  const samples = new Float32Array(frames)
  const energies = new Float64Array(channels)
  let energy = 0
  for (let i = 0, at = start; i < samples.length; i++) {
    let sum = 0
    for (let channel = 0; channel < channels; channel++, at += sampleBytes) {
      const sample = read(view, at)
      sum += sample
      energies[channel] += sample * sample
    }
    samples[i] = sum / channels
    energy += sum * sum
  }
  const most = energies.reduce((a, b) => Math.max(a, b))
  if (!(energy < leastEnergy * most)) return samples
  const loudest = start + energies.indexOf(most) * sampleBytes
  return samples.map((_, i) => read(view, loudest + i * channels * sampleBytes))
}
