import { existsSync } from 'node:fs'
import { machine, type } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { packageVersion } from '../../base/files/versions.ts'
import { formatBytes, joinWords } from '../../base/text/format.ts'
import { shellWord } from '../../base/text/shell-word.ts'
import { warn } from '../../base/warn.ts'
import type { Kit } from '../kit/build-kit.ts'
import type { Installation } from '../kit/installation.ts'
import { awaitKit, enterKit, hasKit, sendKit } from '../kit/kit-scripts.ts'
import { within } from '../within.ts'
import { type HostAccess, remoteShell, startsDaemons, usesSlurm } from './host-access.ts'
import { HostProblem } from './host-problem.ts'
import { HostShell, type ShellError } from './host-shell.ts'
import type { Faults, ProbedHost } from './network-probe.ts'
import { type Survey, surveyHost } from './survey.ts'

const installThere = 'install Node, tutti and Open MPI there at the same paths as here'
const moveKits = 'set TUTTI_KITS to another folder'
/** ssh gives up earlier on a host that is down. */
const slowLoginMs = 10_000

/** The steps that make one other host ready, in their order. Each throws a {@link HostProblem}. */
export class HostVisit {
  readonly name: string
  shell: HostShell
  survey: Survey | undefined
  needsKit = false
  /** The folder of its kit, once that is complete. */
  kit: string | undefined
  probed: ProbedHost | undefined
  readonly #newShell: () => HostShell
  readonly #own: Installation
  readonly #access: HostAccess

  constructor(name: string, own: Installation, access: HostAccess, signal?: AbortSignal) {
    this.name = name
    this.#newShell = () => new HostShell(name, access, signal)
    this.shell = this.#newShell()
    this.#own = own
    this.#access = access
  }

  /** The shell commands after which a login finds the right Open MPI. */
  get setup(): string {
    if (this.kit !== undefined) return enterKit(this.kit)
    return this.survey?.isMpiOnPath === false ? `PATH=${shellWord(dirname(this.#own.mpirun))}:$PATH` : ''
  }

  /** Whether its own installation has the right versions. */
  get mayDoWithoutKit(): boolean {
    return this.#lacking().length === 0
  }

  async logIn(): Promise<void> {
    const own = this.#own
    const login = surveyHost(this.shell, own).catch((error: ShellError) => {
      throw loginProblem(this.name, error, this.#access)
    })
    if ((await within(slowLoginMs, login)) === undefined)
      warn(`hosts: the login to ${this.name} has taken ${slowLoginMs / 1000} s so far (check its login scripts and its home folder)`)
    const survey = await login
    this.survey = survey
    const isEqual = survey.build === own.build && survey.mpi === own.mpi && survey.hasOneDnn
    // A kit would put the whole run on TCP.
    if (this.mayDoWithoutKit && (isEqual || survey.hasInfiniBand)) return
    const platform = `${type()} ${machine()}`
    const mayGetKit = this.#access.kit !== false && startsDaemons(this.#access)
    if (!mayGetKit || process.platform !== 'linux') {
      const fix = `${installThere}, or ${this.#access.kit === false ? 'leave out --no-kit' : mayGetKit ? 'start the run on Linux' : 'use a shared folder'}`
      this.#doWithoutKit(`Node ${process.version}, tutti ${packageVersion()} and Open MPI`, joinWords(this.#lacking()), fix)
    } else if (survey.platform !== platform) {
      this.#doWithoutKit(platform, survey.platform, `start the run on a host of its kind, or ${installThere}`)
    } else if (survey.missingTools.length > 0) {
      const tools = joinWords(survey.missingTools)
      this.#doWithoutKit('the programs that unpack a kit', `no ${tools}`, `install ${tools} there`)
    } else if (!survey.allowsPrograms) {
      this.#doWithoutKit(`that ${survey.kitsFolder} may hold programs`, 'a disk with noexec', moveKits)
    } else this.needsKit = true
  }

  /** Finds the kit on the host, or checks that it can be sent. */
  async lookFor(kit: Kit): Promise<void> {
    const { glibc, kitsFolder, freeDiskBytes } = this.survey!
    const needBytes = kit.archiveBytes + kit.unpackedBytes
    if (glibc.localeCompare(kit.glibc, 'en', { numeric: true }) < 0) {
      const fix = `start the run on the host with the oldest system, or ${installThere}`
      this.#doWithoutKit(`the C library glibc ${kit.glibc} or newer`, glibc || 'another library', fix)
    } else if (await this.#explained(hasKit(this.shell, kit))) this.#use(kit)
    else if (freeDiskBytes < needBytes) {
      this.#doWithoutKit(`${formatBytes(needBytes)} free in ${kitsFolder}`, formatBytes(freeDiskBytes), `free some space, or ${moveKits}`)
    }
  }

  async receive(kit: Kit): Promise<void> {
    try {
      if (!(await awaitKit(this.shell, kit))) await sendKit(this.shell, kit)
    } catch (error) {
      const { message: got, exitCode = 255 } = error as ShellError
      if (this.mayDoWithoutKit) {
        warn(`hosts: ${this.name} did not get the kit, so it uses its own installation (${got})`)
        await this.shell.close()
        this.shell = this.#newShell()
        this.needsKit = false
        return
      }
      const isCut = exitCode === 255 || got.includes('SHA-256')
      const lacksLibrary = /not found|shared libraries/.test(got)
      const place = `${moveKits}, which has space and may hold programs`
      const fix = isCut ? 'check the network, and try again' : lacksLibrary ? `update its system, or ${installThere}` : place
      const expected = `a working copy in ${this.survey!.kitsFolder}`
      throw new HostProblem(this.name, 'installation', { what: 'did not get the kit', expected, got, fix })
    }
    this.#use(kit)
  }

  /** @param mark - When the probe ends, it also ends the daemons that have this token on their command line */
  async startProbe(mark = ''): Promise<void> {
    const probe = fileURLToPath(new URL('./host-probe.js', import.meta.url))
    const { kit } = this
    const program = kit ? [join(kit, 'bin/node'), join(kit, 'tutti', relative(this.#own.root, probe))] : [process.execPath, probe]
    this.shell.start(`${this.setup}\nexec ${[...program, mark, this.#access.ports ?? ''].map(shellWord).join(' ')}`)
    this.probed = (await this.#answer()) as ProbedHost
  }

  async reach(hosts: readonly ProbedHost[]): Promise<Faults> {
    this.shell.send(`${JSON.stringify(hosts)}\n`)
    return (await this.#answer()) as Faults
  }

  async #answer(): Promise<unknown> {
    const [, json] = await this.#explained(this.shell.next())
    return JSON.parse(json)
  }

  #use({ name }: Kit): void {
    this.kit = join(this.survey!.kitsFolder, name)
    this.needsKit = false
  }

  /** The differences that prevent a run with the host's own installation. */
  #lacking(): string[] {
    const { node, tutti, mpi } = this.survey!
    const lacking: string[] = []
    if (node !== process.version) lacking.push(node ? `Node ${node}` : `no Node at ${process.execPath}`)
    if (tutti !== packageVersion()) lacking.push(tutti ? `tutti ${tutti}` : `no tutti in ${this.#own.root}`)
    if (mpi === '' && startsDaemons(this.#access)) lacking.push('no Open MPI')
    return lacking
  }

  /** A host that cannot get a kit may still have an installation that is close enough. */
  #doWithoutKit(expected: string, got: string, fix: string): void {
    this.needsKit = false
    if (!this.mayDoWithoutKit) throw new HostProblem(this.name, 'installation', { what: 'cannot run tutti', expected, got, fix })
  }

  #explained<T>(step: Promise<T>): Promise<T> {
    return step.catch((error: ShellError) => {
      if ((error.exitCode ?? 255) === 255) throw loginProblem(this.name, error, this.#access)
      const fix = `tutti doctor --hosts ${shellWord(this.name)} repeats this check`
      throw new HostProblem(this.name, 'installation', { what: 'cannot run tutti', expected: 'it to start', got: error.message, fix })
    })
  }
}

export function loginProblem(name: string, cause: ShellError, access: HostAccess): HostProblem {
  const [got, host] = [cause.message, shellWord(name)]
  const what = 'cannot be reached'
  if (usesSlurm(access))
    return new HostProblem(name, 'login', { what, expected: 'srun to start a program', got, fix: `try: sinfo -n ${host}` })
  const fixes = [
    [/Host key verification failed/, `run ssh ${host} true, and check its key`],
    [/Permission denied \(/, `check the account, and run ssh-copy-id ${host}, or ssh-add if your key has a passphrase`],
    [/^spawn \S+ ENOENT/, `install ${remoteShell(access)[0]} here`],
  ] as const
  const isFile = got.includes('resolve hostname') && existsSync(name)
  const fix =
    fixes.find(([pattern]) => pattern.test(got))?.[1] ?? (isFile ? 'name a file of hosts with --hosts-from' : `try: ssh ${host} true`)
  const problem = new HostProblem(name, 'login', { what, expected: 'ssh to work without a prompt', got, fix })
  return Object.assign(problem, { cause })
}
