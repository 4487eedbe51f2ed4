/** Copies an installation to other hosts, which need only `sh`. As with a kit, the copy gets its name only when it is complete. */
import { createHash } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import { createReadStream } from 'node:fs'
import { dirname, join } from 'node:path'
import { throwIfAborted } from '../../../base/abort.ts'
import { formatBytes } from '../../../base/text/format.ts'
import { shellWord } from '../../../base/text/shell-word.ts'
import { cacheVariable } from '../../../data/files/unwritable.ts'
import { type HostAccess, isThisHost } from '../../../fabric/hosts/host-access.ts'
import { errorOfHosts, HostProblem } from '../../../fabric/hosts/host-problem.ts'
import { HostShell, ShellError } from '../../../fabric/hosts/host-shell.ts'
import { loginProblem } from '../../../fabric/hosts/host-visit.ts'
import type { CudaRelease } from '../../../nn/runtime/device/cuda-release.ts'
import { filesOf, type InstallWork, isProgram, unpackedBytes } from './installation.ts'

export interface HostInstallation {
  readonly name: string
  readonly folder: string
  /** False if the host already had it. */
  readonly isNew: boolean
}

/** Maximum time to wait for another transfer into the same folder, in s. Its connection may be dead. */
const lockSeconds = 600
/** Maximum time for a slow disk to finish a file, in ms. */
const diskMs = 600_000
const moveCache = `set ${cacheVariable} to another folder that the host has`

/** @throws {TransportError} with the problems of all hosts, after the others have their copy */
export async function sendToHosts(
  release: CudaRelease,
  folder: string,
  names: readonly string[],
  options: HostAccess & InstallWork,
): Promise<HostInstallation[]> {
  const areLocal = await Promise.all(names.map(isThisHost))
  setMaxListeners(0, options.signal)
  const bytes = { done: 0, total: 0 }
  const problems: HostProblem[] = []

  async function installOn(name: string): Promise<HostInstallation[]> {
    await using shell = new HostShell(name, options, options.signal)
    let isLoggedIn = false
    try {
      const there = await findFolder(name, shell, release)
      isLoggedIn = true
      if (await awaitOthers(shell)) return [{ name, folder: there, isNew: false }]
      await startPart(name, shell, there, unpackedBytes(release))
      bytes.total += unpackedBytes(release)
      for (const [path, sizeBytes] of filesOf(release))
        await sendFile(shell, folder, path, sizeBytes, (count) => {
          bytes.done += count
          options.onProgress('send', bytes.done, bytes.total)
        })
      await shell.run(finishPart, { timeoutMs: diskMs })
      return [{ name, folder: there, isNew: true }]
    } catch (error) {
      throwIfAborted(options.signal)
      if (error instanceof ShellError) problems.push(isLoggedIn ? transferProblem(name, error) : loginProblem(name, error, options))
      else if (error instanceof HostProblem) problems.push(error)
      else throw error
      return []
    }
  }

  const installations = await Promise.all(names.filter((_, at) => !areLocal[at]).map(installOn))
  if (problems.length > 0) throw errorOfHosts(problems)
  return installations.flat()
}

const problem = (name: string, expected: string, got: string, fix: string): HostProblem =>
  new HostProblem(name, 'installation', { what: 'did not get the libraries for GPUs', expected, got, fix })

function transferProblem(name: string, { message, exitCode = 255 }: ShellError): HostProblem {
  const isCut = exitCode === 255 || message.includes('SHA-256')
  return problem(name, 'a complete copy in its cache', message, isCut ? 'check the network, and try again' : moveCache)
}

/** Sets `$new` and `is_whole` for the other scripts. The cache is that of a worker, which gets the variable of its driver. */
async function findFolder(name: string, shell: HostShell, release: CudaRelease): Promise<string> {
  const given = process.env[cacheVariable]
  const sizes = filesOf(release).map(([path, sizeBytes]) => `[ "$(stat -Lc %s "$1"/${shellWord(path)})" = ${sizeBytes} ]`)
  const { platform = '', folder = '' } = await shell.run(`cache=${given ? shellWord(given) : `$${cacheVariable}`}
[ -w "$cache" ] || cache=$HOME/.cache
new=$cache/tutti/${shellWord(release.folder)}
is_whole() { ${sizes.join(' && ')}; } 2>/dev/null
say platform "$(uname -sm)"
say folder "$new"`)
  if (platform !== 'Linux x86_64') throw problem(name, 'Linux x86_64', platform, 'leave out this host')
  return folder
}

/** Waits for other transfers, so that hosts with one home folder get only one copy. @returns whether the host has the installation */
async function awaitOthers(shell: HostShell): Promise<boolean> {
  const script = `if ! is_whole "$new"; then
  mkdir -p "$(dirname "$new")" || exit 1
  exec 8>>"$new.sending"
  flock -w ${lockSeconds} 8 2>/dev/null
fi
if is_whole "$new"; then say has ''; fi`
  return 'has' in (await shell.run(script, { timeoutMs: 2000 * lockSeconds }))
}

/** Sets `$part`, a new folder that the host removes when the login ends. */
async function startPart(name: string, shell: HostShell, folder: string, needBytes: number): Promise<void> {
  const script = `find "$(dirname "$new")" -maxdepth 1 -name '*.sent-*' -mmin +60 -exec rm -rf {} + 2>/dev/null
part=$(mktemp -d "$new.sent-XXXXXXXX") || exit 1
trap 'rm -rf "$part"' EXIT
trap 'exit 1' HUP INT TERM PIPE
: >"$part/probe" && chmod +x "$part/probe" || exit 1
[ -x "$part/probe" ] || say noexec ''
say disk "$(df -Pk "$part" 2>/dev/null | tail -n 1)"`
  const said = await shell.run(script, { timeoutMs: diskMs })
  const freeBytes = 1024 * Number(/(\d+)\s+\d+%/.exec(said['disk'] ?? '')?.[1] ?? Infinity)
  if ('noexec' in said) throw problem(name, `that ${dirname(folder)} may hold programs`, 'a disk with noexec', moveCache)
  if (freeBytes < needBytes)
    throw problem(name, `${formatBytes(needBytes)} free in ${dirname(folder)}`, formatBytes(freeBytes), `free some space, or ${moveCache}`)
}

async function sendFile(
  shell: HostShell,
  folder: string,
  path: string,
  sizeBytes: number,
  onBytes: (count: number) => void,
): Promise<void> {
  const hash = createHash('sha256')
  async function* input(): AsyncGenerator<Uint8Array> {
    for await (const piece of createReadStream(join(folder, path), { highWaterMark: 2 ** 18 }) as AsyncIterable<Buffer>) {
      hash.update(piece)
      onBytes(piece.length)
      yield piece
    }
  }
  const script = `file=$part/files/${shellWord(path)}
mkdir -p "$(dirname "$file")" && head -c ${sizeBytes} >"$file" || exit 1
${isProgram(path) ? 'chmod +x "$file" || exit 1' : ''}
say sha256 "$(sha256sum <"$file")"`
  const { sha256 } = await shell.run(script, { input: input(), timeoutMs: diskMs })
  if (!sha256?.startsWith(hash.digest('hex'))) throw new ShellError(`${path} with another SHA-256`, 1)
}

const finishPart = `is_whole "$new" || { rm -rf "$new"; mv -T "$part/files" "$new"; }
is_whole "$new" || exit 1
rm -rf "$part"`
