import { faultAt } from '../../files/file-fault.ts'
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
  decoder({ frames, size: [height, width] }) {
    const pixels = height * width
    const flags = ['-map', '0:v:0', '-vf', `scale=${width}:${height}:flags=area`, '-pix_fmt', 'rgb24', '-f', 'rawvideo']
    return async (file) => {
      const place = { area: 'video', path: file.path } as const
      const all = await ffmpeg(await contentOf(file), place, flags)
      const count = Math.floor(all.length / (3 * pixels))
      if (count === 0) throw faultAt(place, 'the clip is empty', 'frames', 'none', 'fetch it again, or remove it')
      const planes = new Uint8Array(3 * frames * pixels)
      for (let frame = 0; frame < frames; frame++) {
        const start = 3 * pixels * Math.floor(((frame + 0.5) * count) / frames)
        for (let channel = 0; channel < 3; channel++)
          for (let at = 0; at < pixels; at++) planes[(channel * frames + frame) * pixels + at] = all[start + 3 * at + channel]
      }
      return { parts: [planes] }
    }
  },
}
