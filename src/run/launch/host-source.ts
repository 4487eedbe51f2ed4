/** Reads the hosts of `hostsFrom`, from a file or from the output of a program. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { beforeExitNow } from '../../base/before-exit.ts'
import { ConfigError } from '../../base/errors.ts'
import { brief, shownText } from '../../base/text/fault-text.ts'
import { markedEncoding } from '../../data/files/text-bytes.ts'
import { type HostEntry, parseHostfile } from '../../fabric/mpi/host-list.ts'
import { within } from '../../fabric/within.ts'

/** The maximum length of a program's output. */
const maxOutput = 2 ** 20

/** @throws {ConfigError} if the list cannot be read, or if the program fails or takes more than `timeoutMs` */
export async function readHosts(
  path: string,
  timeoutMs: number,
  signal: AbortSignal,
  bare: HostEntry['slots'] = 1,
): Promise<readonly HostEntry[]> {
  try {
    const found = await stat(path)
    if (!found.isFile()) throw new Error('a folder or a pipe')
    const bytes = await readFile(path)
    const text = new TextDecoder(markedEncoding(bytes)).decode(bytes)
    // The content decides, because all files are executable on some disks.
    if (!text.startsWith('#!') && !text.includes('\0')) return parseHostfile(text, bare)
    if ((found.mode & 0o111) === 0) throw new Error('a program that is not executable (use chmod +x)')
    return parseHostfile(await outputOf(resolve(path), timeoutMs, signal), bare)
  } catch (error) {
    const expected = 'a file with lines such as a:8 or a slots=8, or a program that prints them'
    throw new ConfigError(shownText(`hostsFrom: cannot use ${path} — expected ${expected}, got ${(error as Error).message}`), {
      option: 'hostsFrom',
    })
  }
}

async function outputOf(program: string, timeoutMs: number, signal: AbortSignal): Promise<string> {
  signal.throwIfAborted()
  // The program gets its own process group, so that the commands of a script end with it.
  const child = spawn(program, { detached: true, stdio: ['ignore', 'pipe', 'pipe'] })
  const kill = (): void => {
    try {
      process.kill(-child.pid!, 'SIGKILL')
    } catch {
      // All processes of the group have ended.
    }
  }
  const forget = beforeExitNow(kill)
  const said = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr'] as const)
    child[name].setEncoding('utf8').on('data', (text: string) => {
      said[name] += text
      if (said[name].length > maxOutput) kill()
    })
  try {
    const ended = await within(timeoutMs, once(child.on('exit', kill), 'close', { signal }))
    if (ended === undefined) throw new Error(`no list within ${timeoutMs / 1000} s`)
    if (said.stdout.length > maxOutput) throw new Error('more than 1 MiB of output')
    if (ended[0] === 0) return said.stdout
    const lastLine = said.stderr.trim().split('\n').at(-1)
    throw new Error(`exit code ${ended[0] ?? ended[1]}${lastLine ? `: ${brief(lastLine)}` : ''}`)
  } finally {
    kill()
    forget()
  }
}
