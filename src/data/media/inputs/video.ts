import { upTo } from '../../../base/up-to.ts'
import { faultAt } from '../../files/file-fault.ts'
import type { RequestBudget } from '../../request-budget.ts'
import { contentOf } from '../media-file.ts'
import { ffmpeg } from './ffmpeg.ts'
import type { InputKind, VideoInput } from './input-kind.ts'

/** A clip becomes evenly spaced frames. They are counted while decoding, because the number in a header is often wrong. */
export const video: InputKind<VideoInput> = {
  choose: async (_, side = 64) => ({ kind: 'video', frames: 8, size: [side, side] }),
  shapes: '[3, frames, height, width]',
  forShape: ([channels, frames, ...size]) =>
    channels === 3 && size.length === 2 ? { kind: 'video', frames, size: [size[0], size[1]] } : undefined,
  typeOf: ({ frames, size }) => ({ dtype: 'uint8', shape: [3, frames, ...size] }),
  decoder({ frames, size: [height, width] }, _, budget) {
    const pixels = height * width
    return async (file) => {
      const chosen = await framesOf(await contentOf(file), file.path, { frames, size: [height, width] }, budget)
      const planes = new Uint8Array(3 * frames * pixels)
      for (const [frame, colours] of chosen.entries())
        for (let channel = 0; channel < 3; channel++)
          for (let at = 0; at < pixels; at++) planes[(channel * frames + frame) * pixels + at] = colours[3 * at + channel]
      return { parts: [planes] }
    }
  },
}

/** A clip whose frames have at most this many bytes is decoded once. A longer one is counted first, and ffmpeg then chooses its frames. */
const mostKeptBytes = 2 ** 25

/** The red, green and blue of each pixel of `wanted` evenly spaced frames. */
async function framesOf(
  content: Uint8Array,
  path: string,
  { frames: wanted, size: [height, width] }: Omit<VideoInput, 'kind'>,
  budget: RequestBudget | undefined,
): Promise<Uint8Array[]> {
  const place = { area: 'video', path } as const
  const decode = (filters: string, ...flags: string[]) =>
    ffmpeg(content, place, ['-map', '0:v:0', '-vf', filters, ...flags, '-pix_fmt', 'rgb24', '-f', 'rawvideo'], budget?.signal)
  const [scale, frameBytes] = [`scale=${width}:${height}:flags=area`, 3 * height * width]
  const frameAt = (all: Uint8Array, at: number): Uint8Array => all.subarray(at * frameBytes, (at + 1) * frameBytes)
  const placesAmong = (count: number): number[] => upTo(wanted).map((frame) => Math.floor(((frame + 0.5) * count) / wanted))

  const most = Math.ceil(mostKeptBytes / frameBytes)
  const start = await decode(scale, '-frames:v', String(most))
  const count = Math.floor(start.length / frameBytes)
  if (count === 0) throw faultAt(place, 'the clip is empty', 'frames', 'none', 'fetch it again, or remove it')
  if (count < most) {
    budget?.spend('frames', count)
    return placesAmong(count).map((at) => frameAt(start, at))
  }

  // With one frame in each second, ffmpeg repeats none to reach the stated rate.
  const eachOnce = (filters: string, ...flags: string[]) => decode(`${filters},settb=1,setpts=N`, '-r', '1', ...flags)
  const until = budget ? ['-frames:v', String(budget.left('frames') + 1)] : []
  const total = (await eachOnce('scale=1:1:flags=neighbor', ...until)).length / 3
  budget?.spend('frames', total)
  const places = placesAmong(total)
  const distinct = [...new Set(places)]
  const selected = await eachOnce(`select='${distinct.map((at) => `eq(n,${at})`).join('+')}',${scale}`)
  return places.map((at) => frameAt(selected, distinct.indexOf(at)))
}
