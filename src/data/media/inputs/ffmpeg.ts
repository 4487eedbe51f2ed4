/** Decodes compressed recordings and clips with the program ffmpeg. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { throwIfAborted } from '../../../base/abort.ts'
import { beforeExitNow } from '../../../base/before-exit.ts'
import { BackendError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { formatBytes } from '../../../base/text/format.ts'
import { faultAt } from '../../files/file-fault.ts'

/** Playlists are not among these formats, because they would make ffmpeg open other files or addresses. */
const formats = 'wav,w64,mp3,flac,ogg,aac,aiff,au,nistsphere,amr,asf,mov,avi,matroska,mpeg,mpegts,mpegvideo,flv,gif'
const inputFlags = ['-nostdin', '-v', 'error', '-threads', '1', '-protocol_whitelist', 'cache,pipe', '-format_whitelist', formats]
/** MP4 needs seeking. So ffmpeg keeps what it has read in a file without a name, which ends with its process. */
const fromPipe = ['-read_ahead_limit', '-1', '-i', 'cache:pipe:0']
const limits = { maxBuffer: 2 ** 30, timeout: 600_000, killSignal: 'SIGKILL' } as const

interface Place {
  readonly area: 'audio' | 'video'
  readonly path: string
}

/**
 * ffmpeg never sees a name of the user.
 * @param outputFlags - Choose the stream and the form of the result
 */
export async function ffmpeg(content: Uint8Array, place: Place, outputFlags: readonly string[], signal?: AbortSignal): Promise<Uint8Array> {
  const flags = [...inputFlags, ...fromPipe, ...outputFlags, 'pipe:1']
  async function decode(): Promise<Uint8Array> {
    const running = promisify(execFile)('ffmpeg', flags, { encoding: 'buffer', signal, ...limits })
    // ffmpeg may have enough before the end of the file.
    running.child.stdin?.on('error', () => {}).end(content)
    const forget = beforeExitNow(() => running.child.kill('SIGKILL'))
    return (await running.finally(forget)).stdout
  }
  // A lack of memory may pass. Ctrl-C also reaches ffmpeg, but the command decides what it means.
  const mayPass = (error: Failure): boolean => wasStopped(error) && !isOverLimit(error) && !signal?.aborted
  try {
    return await decode().catch((error: Failure) => (mayPass(error) ? decode() : Promise.reject(error)))
  } catch (error) {
    throwIfAborted(signal)
    throw faultOf(error as Failure, place)
  }
}

interface Failure {
  readonly code?: string | number
  readonly killed?: boolean
  readonly signal?: string | null
  readonly stderr?: Buffer
}

const isOverLimit = ({ code, killed }: Failure): boolean => killed === true || code === 'ERR_CHILD_PROCESS_STDIO_MAXBUFFER'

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
  if (isOverLimit(failure)) {
    const expected = `at most ${formatBytes(limits.maxBuffer)} within ${limits.timeout / 1000} s of decoding`
    return faultAt(place, 'the file is too long', expected, 'more', 'cut it into parts')
  }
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
