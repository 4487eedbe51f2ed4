/** Decodes compressed recordings and clips with the program ffmpeg. */
import { execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { BackendError } from '../../../base/errors.ts'
import { writeError } from '../../../base/files/replace-file.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { formatBytes } from '../../../base/text/format.ts'
import { faultAt } from '../../files/file-fault.ts'

/** Playlists are not among these formats, because they would make ffmpeg open other files or addresses. */
const formats = 'wav,w64,mp3,flac,ogg,aac,aiff,au,nistsphere,amr,asf,mov,avi,matroska,mpeg,mpegts,mpegvideo,flv,gif'
const inputFlags = ['-nostdin', '-v', 'error', '-threads', '1', '-protocol_whitelist', 'file', '-format_whitelist', formats]
const limits = { maxBuffer: 2 ** 30, timeout: 600_000, killSignal: 'SIGKILL' } as const

interface Place {
  readonly area: 'audio' | 'video'
  readonly path: string
}

/**
 * ffmpeg reads a copy under a fixed name, so it never sees a name of the user. A pipe would not do, because MP4 needs seeking.
 * @param outputFlags - Choose the stream and the form of the result
 */
export async function ffmpeg(content: Uint8Array, place: Place, outputFlags: readonly string[]): Promise<Uint8Array> {
  const unwritten = (error: unknown) => Promise.reject(writeError(tmpdir(), error))
  const folder = await mkdtemp(join(tmpdir(), 'tutti-media-')).catch(unwritten)
  try {
    await writeFile(join(folder, 'input'), content).catch(unwritten)
    const flags = [...inputFlags, '-i', 'file:input', ...outputFlags, 'pipe:1']
    const decode = () => promisify(execFile)('ffmpeg', flags, { cwd: folder, encoding: 'buffer', ...limits })
    // The system kills a process if memory is short, and that may pass.
    const running = decode().catch((error: Failure) =>
      error.signal === 'SIGKILL' && !isOverLimit(error) ? decode() : Promise.reject(error),
    )
    return (await running.catch((error: Failure) => Promise.reject(faultOf(error, place)))).stdout
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

interface Failure {
  readonly code?: string | number
  readonly killed?: boolean
  readonly signal?: string | null
  readonly stderr?: Buffer
}

const isOverLimit = ({ code, killed }: Failure): boolean => killed === true || code === 'ERR_CHILD_PROCESS_STDIO_MAXBUFFER'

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
  const [line] = String(stderr ?? '').split('\n')
  // ffmpeg catches SIGINT and SIGTERM, and then ends with 255.
  const wasStopped = code === 255 && (line === '' || String(stderr).includes('Immediate exit requested'))
  if (signal || wasStopped || typeof code === 'string') {
    const cause = signal ?? (wasStopped ? 'a signal' : String(code))
    return new BackendError(
      faultText(`${area}: ffmpeg was stopped at ${path}`, 'its result', cause, 'check the free memory, and try again'),
    )
  }
  const got = line.includes('matches no streams') ? `no ${area} in it` : line.replace(/^(\[.*?\]|file:input:) /, '')
  return faultAt(place, 'the file cannot be decoded', `complete ${area}`, got || 'a failure of ffmpeg', 'fetch it again, or remove it')
}
