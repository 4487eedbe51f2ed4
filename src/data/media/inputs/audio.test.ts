import { describe, expect, it } from 'vitest'
import { tones, wav } from '../../../../tests/media/made-up.ts'
import { fc } from '../../../../tests/property.ts'
import { DataError } from '../../../base/errors.ts'
import { audio } from './audio.ts'
import type { Fitting } from './input-kind.ts'
import { resample } from './resample.ts'
import { readWav } from './wav.ts'
import { powerSpectrum } from './power-spectrum.ts'

const partsOf = async (file: Uint8Array, fitting: Fitting = 'loudest', more = {}) =>
  (await audio.decoder({ kind: 'audio', rate: 8000, bands: 40, length: 32 }, fitting)({ content: file, path: 'x.wav', ...more })).parts
const loudestBand = (row: ArrayLike<number>, frame: number): number => {
  const levels = Array.from({ length: 40 }, (_, band) => row[32 * band + frame])
  return levels.indexOf(Math.max(...levels))
}

describe('recordings', () => {
  it('have their tones in the bands of the mel scale, and zeros after their end', async () => {
    const [row] = await partsOf(wav(tones('ac')))
    // 400 Hz and 1,444 Hz are 509 and 1,262 mel. Band k has its top at 31.7 + 51.6 (k + 1) mel.
    expect([loudestBand(row, 4), loudestBand(row, 12)]).toEqual([8, 23])
    expect(row.filter((level, at) => at % 32 >= 16 && level > 0)).toHaveLength(0)
  })

  it.each([{ rate: 44_100, channels: 2 }, { bits: 24 }, { bits: 32, rate: 16_000 }])('sound the same with %j', async (form) => {
    const [[plain], [other]] = [await partsOf(wav(tones('abd'))), await partsOf(wav(tones('abd', form.rate), form))]
    expect(Math.max(...Array.from(plain, (level, at) => (level > 100 ? Math.abs(level - other[at]) : 0)))).toBeLessThan(3)
  })

  it('lose the tones that a lower rate cannot hold', () => {
    const samples = Float32Array.from(tones('d', 16_000))
    expect(Math.max(...resample({ samples, rate: 16_000 }, 4000))).toBeLessThan(0.005)
  })

  it('fit a short model by their loudest part, by speed, or in parts', async () => {
    expect(loudestBand((await partsOf(wav(tones('      cccc   '))))[0], 4)).toBe(23)
    expect(loudestBand((await partsOf(wav(tones('aaaaaaac')), 'whole'))[0], 30)).toBe(23)
    expect(await partsOf(wav(tones('aa cc aa')), 'cut')).toHaveLength(3)
    await expect(partsOf(wav(tones('a'.repeat(9))), 'whole')).rejects.toThrow('expected at most 0.6 s, got 0.7 s')
  })

  it('may be far longer than the model hears', async () => {
    const long = wav([...Array(160_000).fill(0), ...tones('cccc', 16_000), ...Array(160_000).fill(0)], { rate: 16_000 })
    expect(loudestBand((await partsOf(long))[0], 4)).toBe(23)
  })

  it('may be a span of their file', async () => {
    const spanOf = (start: number, end?: number) => partsOf(wav(tones('aacc')), 'loudest', { span: { start, end } })
    expect([await spanOf(0, 0.16), await spanOf(0.16)].map(([row]) => loudestBand(row, 4))).toEqual([8, 23])
    await expect(spanOf(1)).rejects.toThrow('expected a start before 0.32 s, got 1 s')
  })

  it('lose the faint noise around a word if they are cut, and stay whole there', async () => {
    const noise = (length: number) => Array.from({ length }, (_, at) => 0.001 * Math.sin(at ** 2))
    for (const lead of [7000, 7700, 8400]) {
      const parts = await partsOf(wav([...noise(lead), ...tones('ac'), ...noise(9000)]), 'cut')
      expect(parts.map((row) => [loudestBand(row, 9), loudestBand(row, 17)])).toEqual([[8, 23]])
    }
  })
})

describe('WAV files', () => {
  const file = wav(tones('a'))

  it('may have other chunks of an odd size, and an unknown length', () => {
    const odd = Buffer.concat([file.subarray(0, 36), Buffer.from('LIST\x03\0\0\0abc\0data\xff\xff\xff\xff', 'latin1'), file.subarray(44)])
    expect(readWav(odd, 'x')).toEqual(readWav(file, 'x'))
  })

  it('are reported if they are cut off or empty', async () => {
    expect(() => readWav(file.subarray(0, 500), 'x')).toThrow('expected 1280 bytes of samples, got 456')
    await expect(partsOf(wav([]))).rejects.toThrow('the recording is empty')
  })

  it('give samples or one line, whatever their header says', async () => {
    const changes = fc.array(fc.tuple(fc.integer({ min: 12, max: 43 }), fc.nat(255)), { maxLength: 4 })
    await fc.assert(
      fc.property(changes, fc.nat(2000), (bytes, length) => {
        const damaged = Uint8Array.from(file.subarray(0, length))
        for (const [at, value] of bytes) damaged[at] = value
        try {
          return (readWav(damaged, 'x')?.samples.length ?? 0) <= length
        } catch (error) {
          return error instanceof DataError
        }
      }),
    )
  })
})

it('has the power of the plain Fourier sums', () => {
  const frame = Float64Array.from({ length: 32 }, (_, at) => Math.sin(at ** 2))
  const sum = (wave: typeof Math.sin, bin: number) => frame.reduce((total, x, at) => total + x * wave((Math.PI * bin * at) / 16), 0)
  const expected = Array.from({ length: 17 }, (_, bin) => expect.closeTo(sum(Math.sin, bin) ** 2 + sum(Math.cos, bin) ** 2, 9))
  expect([...powerSpectrum(32)(frame)]).toEqual(expected)
})

it('keeps the sound of channels in opposite phase', () => {
  const stereo = wav(tones('a'), { channels: 2 })
  const left = readWav(stereo, 'x')!.samples
  for (let at = stereo.length - 4 * left.length; at < stereo.length; at += 4) stereo.writeInt16LE(-stereo.readInt16LE(at), at + 2)
  expect(readWav(stereo, 'x')!.samples).toEqual(left)
})
