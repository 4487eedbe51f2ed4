/** Gets the samples of a recording, of its span, or of its loudest part. */
import { faultAt } from '../../files/file-fault.ts'
import type { RequestBudget } from '../../request-budget.ts'
import { contentOf, type MediaFile } from '../media-file.ts'
import { ffmpeg, ffmpegInto, requireShortSound } from './ffmpeg.ts'
import { energyOf, loudestPart } from './loudness.ts'
import { readWav, type Sound, wavLayout } from './wav.ts'

/** The number of samples that a model hears of a recording with this rate. */
type Heard = (rate: number) => number

/** A recording counts as long if it is this many times longer than the input of the model. */
const longRecording = 20
/** ffmpeg first decodes this many bytes. That takes a fraction of a second, and is all of most recordings. */
const pieceBytes = 2 ** 24

/**
 * Returns the function that gives the sound of a file, or of its span. Consecutive spans of one recording share its samples.
 * @param heard - With it, a long recording is reduced to its loudest part
 */
export function soundReader(budget: RequestBudget | undefined, heard?: Heard): (file: MediaFile) => Promise<Sound> {
  let last: { readonly path: string; readonly sound: Promise<Sound> } | undefined
  return async (file) => {
    const { path, span } = file
    if (!span) return reduced(await soundOf(file, budget, heard), heard)
    if (last?.path !== path) last = { path, sound: soundOf(file, budget) }
    const { samples, rate } = await last.sound
    const part = samples.subarray(Math.round(span.start * rate), span.end === undefined ? undefined : Math.round(span.end * rate))
    if (part.length > 0) return reduced({ samples: part, rate }, heard)
    const [expected, got] = [`a start before ${(samples.length / rate).toFixed(2)} s`, `${span.start} s`]
    const fix = 'give the times in seconds, or ignore their columns if the files are cut already'
    throw faultAt({ area: 'audio', path }, 'the part lies outside the recording', expected, got, fix)
  }
}

function reduced(sound: Sound, heard: Heard | undefined): Sound {
  const { samples, rate } = sound
  return heard && samples.length > longRecording * heard(rate) ? { samples: loudestPart(samples, heard(rate)), rate } : sound
}

async function soundOf(file: MediaFile, budget: RequestBudget | undefined, heard?: Heard): Promise<Sound> {
  const [content, path] = [await contentOf(file), file.path]
  const sound = content.length === 0 ? undefined : (readWav(content, path) ?? (await decoded(content, path, budget, heard)))
  if (sound) budget?.spend('seconds', sound.samples.length / sound.rate)
  if (sound?.samples.length) return sound
  throw faultAt({ area: 'audio', path }, 'the recording is empty', 'samples', 'none', 'fetch it again, or remove it')
}

async function decoded(content: Uint8Array, path: string, budget: RequestBudget | undefined, heard?: Heard): Promise<Sound | undefined> {
  const place = { area: 'audio', path } as const
  const asWav = (...until: string[]) => ['-map', '0:a:0', ...until, '-c:a', 'pcm_f32le', '-f', 'wav']
  if (budget) {
    // A header may state a wrong length, so ffmpeg stops just beyond the budget.
    const until = ['-t', String(budget.left('seconds') + 1), '-fs', String(4 * budget.left('samples') + 1024)]
    const bytes = await ffmpeg(content, place, asWav(...until), budget.signal)
    budget.spend('samples', bytes.length / 4)
    return readWav(bytes, path)
  }
  const start = await ffmpeg(content, place, asWav('-fs', String(pieceBytes)))
  if (start.length < pieceBytes) return readWav(start, path)
  await requireShortSound(content, place)
  if (!heard) return readWav(await ffmpeg(content, place, asWav()), path)
  return await ffmpegInto((output) => loudestOf(output, start, path, heard), content, place, asWav())
}

/** Searches a WAV file piece by piece. Each piece begins with the end of the one before. @param start - The first bytes of that file */
async function loudestOf(output: AsyncIterable<Uint8Array>, start: Uint8Array, path: string, heard: Heard): Promise<Sound> {
  const { headerBytes, frameBytes, rate } = wavLayout(start, path)!
  const [header, length] = [start.subarray(0, headerBytes), heard(rate)]
  const leastBytes = headerBytes + Math.max(pieceBytes, (longRecording + 1) * length * frameBytes)
  let best: Float32Array | undefined
  let chunks: Uint8Array[] = []
  let bytes = 0
  function search(piece: Uint8Array): void {
    const part = loudestPart(readWav(piece, path)!.samples, length)
    if (!best || energyOf(part) > energyOf(best)) best = part.slice()
  }
  for await (const chunk of output) {
    chunks.push(chunk)
    bytes += chunk.length
    if (bytes < leastBytes) continue
    const piece = Buffer.concat(chunks)
    search(piece)
    const kept = length * frameBytes + ((bytes - headerBytes) % frameBytes)
    chunks = [header, piece.subarray(-kept)]
    bytes = headerBytes + kept
  }
  // If ffmpeg has failed at once, its error counts.
  if (bytes < headerBytes) return { samples: new Float32Array(), rate }
  if (!best) return readWav(Buffer.concat(chunks), path)!
  search(Buffer.concat(chunks))
  return { samples: best, rate }
}
