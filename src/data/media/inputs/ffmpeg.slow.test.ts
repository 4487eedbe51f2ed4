import { execFileSync } from 'node:child_process'
import { chmodSync, readFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { hasFfmpeg, tones, wav, write } from '../../../../tests/media/made-up.ts'
import { skipsWithout } from '../../../../tests/skips-without.ts'
import { tempFolder } from '../../../../tests/temp-folder.ts'
import { BackendError, DataError } from '../../../base/errors.ts'
import { RequestBudget } from '../../request-budget.ts'
import { audio } from './audio.ts'
import { video } from './video.ts'

const folder = tempFolder('ffmpeg')
const samplesOf = async (content: Uint8Array) =>
  (await audio.decoder({ kind: 'audio', rate: 8000, length: 640 }, 'whole')({ content, path: 'x' })).parts[0]

describe.skipIf(skipsWithout('ffmpeg', hasFfmpeg()))('ffmpeg', () => {
  afterEach(() => vi.unstubAllEnvs())
  const stereo = wav(tones('a'), { channels: 2 })

  function flac(): Uint8Array {
    execFileSync('ffmpeg', ['-v', 'error', '-y', '-i', write(join(folder, 'a.wav'), stereo), join(folder, 'a.flac')])
    return readFileSync(join(folder, 'a.flac'))
  }

  /** Each call of ffmpeg runs these lines first. */
  function startWith(lines: string): void {
    chmodSync(write(join(folder, 'bin/ffmpeg'), `#!/bin/sh\n${lines}\nPATH='${process.env['PATH']}' exec ffmpeg "$@"\n`), 0o755)
    vi.stubEnv('PATH', join(folder, 'bin') + delimiter + process.env['PATH'])
  }

  it('gives the samples of a stereo WAV file', async () => expect(await samplesOf(flac())).toEqual(await samplesOf(stereo)))

  it('finds the loudest part of a long recording, also between two pieces', async () => {
    // A piece has 262.144 s of this sound.
    const sound = 'aevalsrc=sin(2000*t)*if(between(t\\,262\\,262.5)\\,0.5+t/1000\\,0.01):s=16000:d=400'
    const [packed, plain] = ['long.flac', 'long.wav'].map((name) => join(folder, name))
    execFileSync('ffmpeg', ['-v', 'error', '-f', 'lavfi', '-i', sound, '-sample_fmt', 's16', packed, '-sample_fmt', 's16', plain])
    const decode = audio.decoder({ kind: 'audio', rate: 16_000, length: 8000 }, 'loudest')
    const [part] = (await decode({ path: packed })).parts
    expect(part).toEqual((await decode({ path: plain })).parts[0])
    expect(Math.hypot(...part) ** 2 / 8000).toBeCloseTo(0.762 ** 2 / 2, 2)
  })

  it('refuses a recording by the length in its header', async () => {
    const path = join(folder, 'days.flac')
    execFileSync('ffmpeg', [...'-v error -f lavfi -i anullsrc=r=16000:cl=mono:d=300'.split(' '), path])
    const content = readFileSync(path)
    content.writeUInt32BE(2 ** 31, 22)
    await expect(samplesOf(content)).rejects.toThrow('the file is too long')
  })

  it('gets a second try after it was killed', async () => {
    const content = flac()
    startWith(`mkdir '${folder}/killed' 2>/dev/null && kill -KILL $$`)
    expect(await samplesOf(content)).toEqual(await samplesOf(stereo))
  })

  it.each(['kill -KILL $$', 'kill -INT $$', 'exit 255'])('does not blame the file for %s', async (line) => {
    const content = flac()
    startWith(line)
    await expect(samplesOf(content)).rejects.toThrow(BackendError)
  })

  it.each([16, 400])('gives evenly spaced frames of a clip with %i, also if they would fill the memory', async (count) => {
    const clip = join(folder, `${count}.mkv`)
    // The level of each frame is half of its number.
    const input = Uint8Array.from({ length: 4 * count }, (_, at) => at >> 3)
    execFileSync('ffmpeg', [...'-v error -f rawvideo -pix_fmt gray -s 2x2 -i - -c:v ffv1'.split(' '), clip], { input })
    const { parts } = await video.decoder({ kind: 'video', frames: 4, size: [256, 256] }, 'whole')({ path: clip })
    expect([0, 1, 2, 3].map((frame) => parts[0][frame * 256 * 256])).toEqual([1, 3, 5, 7].map((odd) => (odd * count) / 16))
  })

  it('reads an MP4 file whose index is at its end, within the budget of a request', async () => {
    const path = join(folder, 'long.mp4')
    execFileSync('ffmpeg', [...'-v error -f lavfi -i testsrc=d=60:r=100:s=16x16 -c:v mpeg4'.split(' '), path])
    const decode = video.decoder({ kind: 'video', frames: 4, size: [64, 64] }, 'whole', new RequestBudget(undefined))
    expect((await decode({ path })).parts).toHaveLength(1)
    await expect(decode({ path })).rejects.toThrow('at most 10,000 frames')
  })

  it('ends when nobody needs its result', async () => {
    const content = flac()
    startWith('exec sleep 600')
    const stop = new AbortController()
    const decoding = audio.decoder(
      { kind: 'audio', rate: 8000, length: 640 },
      'whole',
      new RequestBudget(stop.signal),
    )({ content, path: 'x' })
    setImmediate(() => stop.abort(new Error('gone')))
    await expect(decoding).rejects.toThrow('gone')
  })

  it('blames a damaged file', () => expect(samplesOf(Buffer.from('fLaC and no more'))).rejects.toThrow(DataError))
})
