/** Decodes compressed recordings and clips with the program ffmpeg. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { buffer, text } from 'node:stream/consumers'
import { throwIfAborted } from '../../../base/abort.ts'
import { beforeExitNow } from '../../../base/before-exit.ts'
import { BackendError, DataError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { formatBytes } from '../../../base/text/format.ts'
import { faultAt } from '../../files/file-fault.ts'

/** Playlists are not among these formats, because they would make ffmpeg open other files or addresses. */
const formats = 'wav,w64,mp3,flac,ogg,aac,aiff,au,nistsphere,amr,asf,mov,avi,matroska,mpeg,mpegts,mpegvideo,flv,gif'
const safeFlags = ['-v', 'error', '-threads', '1', '-protocol_whitelist', 'cache,pipe', '-format_whitelist', formats]
/** MP4 needs seeking. So ffmpeg keeps what it has read in a file without a name, which ends with its process. */
const inputFlags = [...safeFlags, '-read_ahead_limit', '-1', '-i', 'cache:pipe:0']
const mostBytes = 2 ** 30
const mostMs = 600_000

interface Place {
  readonly area: 'audio' | 'video'
  readonly path: string
}

/** Reads the output of a program. It starts anew if the program is tried again. */
type Reader<Result> = (output: AsyncIterable<Buffer>) => Promise<Result>

/** @param outputFlags - Choose the stream and the form of the result */
export function ffmpeg(content: Uint8Array, place: Place, outputFlags: readonly string[], signal?: AbortSignal): Promise<Uint8Array> {
  return ffmpegInto(buffer, content, place, outputFlags, signal)
}

/** Like {@link ffmpeg}, but `read` need not keep the whole output. */
export function ffmpegInto<Result>(
  read: Reader<Result>,
  content: Uint8Array,
  place: Place,
  outputFlags: readonly string[],
  signal?: AbortSignal,
): Promise<Result> {
  return runOn(content, place, ['ffmpeg', '-nostdin', ...inputFlags, ...outputFlags, 'pipe:1'], read, signal)
}

/** Refuses a recording whose header states more samples than ffmpeg may decode. */
export async function requireShortSound(content: Uint8Array, place: Place): Promise<void> {
  const asked = ['-select_streams', 'a:0', '-show_entries', 'stream=channels,sample_rate:format=duration', '-of', 'json']
  const { streams, format } = JSON.parse(await runOn(content, place, ['ffprobe', ...inputFlags, ...asked], text)) as Header
  if (4 * streams[0].channels * Number(streams[0].sample_rate) * Number(format.duration) > mostBytes) throw tooLong(place)
}

interface Header {
  readonly streams: readonly { readonly channels: number; readonly sample_rate: string }[]
  readonly format: { readonly duration?: string }
}

/** The program never sees a name of the user. */
async function runOn<Result>(
  content: Uint8Array,
  place: Place,
  [program, ...flags]: readonly string[],
  read: Reader<Result>,
  signal?: AbortSignal,
): Promise<Result> {
  async function decode(): Promise<Result> {
    const child = spawn(program, flags, { signal, killSignal: 'SIGKILL' })
    const stop = () => child.kill('SIGKILL')
    using cleanUp = new DisposableStack()
    cleanUp.defer(beforeExitNow(stop))
    cleanUp.defer(stop)
    cleanUp.use(setTimeout(stop, mostMs))
    // The program may have enough before the end of the file.
    child.stdin.on('error', () => {}).end(content)
    const reading = read(limited(child.stdout, stop))
    const [[code, ending], stderr, result] = await Promise.all([once(child, 'close'), buffer(child.stderr), reading])
    if (code === 0 && !child.killed) return result
    throw Object.assign(new Error(`${program} failed`), { code, signal: ending, killed: child.killed, stderr })
  }
  // A lack of memory may pass. Ctrl-C also reaches ffmpeg, but the command decides what it means.
  const mayPass = (error: Failure): boolean => wasStopped(error) && !error.killed && !signal?.aborted
  try {
    return await decode().catch((error: Failure) => (mayPass(error) ? decode() : Promise.reject(error)))
  } catch (error) {
    throwIfAborted(signal)
    throw error instanceof DataError ? error : faultOf(error as Failure, place)
  }
}

async function* limited(output: AsyncIterable<Buffer>, stop: () => void): AsyncIterable<Buffer> {
  let bytes = 0
  for await (const chunk of output) {
    bytes += chunk.length
    if (bytes > mostBytes) return stop()
    yield chunk
  }
}

function tooLong(place: Place): Error {
  const expected = `at most ${formatBytes(mostBytes)} within ${mostMs / 1000} s of decoding`
  return faultAt(place, 'the file is too long', expected, 'more', 'cut it into parts')
}

interface Failure {
  readonly code?: string | number
  /** Whether a limit has ended the program. */
  readonly killed?: boolean
  readonly signal?: string | null
  readonly stderr?: Buffer
}

/** The cache complains about every seek to the end of a pipe, although it then reads up to there. */
const firstLineOf = (said: string): string => said.split('\n').find((line) => !/^\[cache |Last message repeated/.test(line)) ?? ''

/** ffmpeg catches SIGINT and SIGTERM, and then ends with 255. */
function wasStopped({ code, signal, stderr }: Failure): boolean {
  const said = String(stderr ?? '')
  return Boolean(signal) || (code === 255 && (firstLineOf(said) === '' || said.includes('Immediate exit requested')))
}

/** Only a verdict of ffmpeg about the content is a fault of the file. */
function faultOf(failure: Failure, place: Place): Error {
  const { code, signal, stderr } = failure
  const { area, path } = place
  if (code === 'ENOENT') {
    const what = `${area}: ${path} ${area === 'audio' ? 'is no plain WAV file, so it ' : ''}needs ffmpeg`
    return new BackendError(faultText(what, 'that program on every host', 'none on the PATH', 'run: sudo apt-get install ffmpeg'))
  }
  if (failure.killed) return tooLong(place)
  const said = String(stderr ?? '')
  if (/in cache failed|ff_tempfile|Failed to create tempfile/.test(said))
    return new BackendError(faultText(`${area}: ffmpeg cannot keep a copy of ${path}`, 'free space in /tmp', 'none', 'delete some files'))
  const line = firstLineOf(said)
  if (wasStopped(failure) || typeof code === 'string') {
    const cause = signal ?? (code === 255 ? 'a signal' : String(code))
    return new BackendError(
      faultText(`${area}: ffmpeg was stopped at ${path}`, 'its result', cause, 'check the free memory, and try again'),
    )
  }
  const got = line.includes('matches no streams') ? `no ${area} in it` : line.replace(/^(\[.*?\]|cache:pipe:0:) /, '')
  return faultAt(place, 'the file cannot be decoded', `complete ${area}`, got || 'a failure of ffmpeg', 'fetch it again, or remove it')
}
