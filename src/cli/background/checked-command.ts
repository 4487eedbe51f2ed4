/** Runs a command only until it has checked its flags and chosen its folder, so that it can then be started elsewhere. */
import type { Command } from 'commander'
import { ConfigError } from '../../base/errors.ts'
import { isAddress, shownAddress } from '../../base/text/address.ts'
import { declaredPaths, givenPaths, ofKind } from '../files/declared-paths.ts'
import type { Settings } from '../options/run-options.ts'
import type { RunWatcher } from '../terminal/run-watcher.ts'

/** Thrown to end the command after its checks. */
export class CheckedCommand extends Error {
  readonly command: Command
  readonly dir: string
  readonly settings: Settings

  constructor(command: Command, dir: string, settings: Settings) {
    super('the command has passed its checks')
    this.command = command
    this.dir = dir
    this.settings = settings
  }

  /** Whether the user has named no folder. */
  get hasDefaultFolder(): boolean {
    const { out, resume } = this.command.opts()
    return (out ?? resume) === undefined
  }

  /** Adds flags to the arguments of the command, and its folder if the user has named none. */
  argumentsWith(args: readonly string[], flags: readonly string[] = []): string[] {
    return args.toSpliced(1, 0, ...(this.hasDefaultFolder ? ['--out', this.dir] : []), ...flags)
  }
}

/**
 * The watcher that throws a {@link CheckedCommand}.
 * @param area - The start of errors
 * @throws {ConfigError} if the command needs this terminal, or has no local folder
 */
export function endAfterChecks(command: Command, area: string): RunWatcher {
  const declared = declaredPaths(command)
  const { out, resume, standby, dryRun } = command.opts<{ out?: string; resume?: string; standby?: string; dryRun?: boolean }>()
  if (standby !== undefined || dryRun)
    throw new ConfigError(`${area}: ${dryRun ? '--dry-run' : '--standby'} starts no run (start this command without ${area})`)
  if (command.name() === 'rules' && out === undefined) throw new ConfigError(`${area}: there is no run folder (add --out)`)
  const folder = out ?? resume ?? ''
  if (isAddress(folder))
    throw new ConfigError(`${area}: the run folder is remote — expected a folder on a disk, got ${shownAddress(folder)} (change --out)`)
  const refusePipe = (source: unknown): void => {
    if (typeof source === 'string' && /^(-|\/dev\/stdin|\/(dev|proc\/self)\/fd\/\d+)$/.test(source))
      throw new ConfigError(`${area}: the run cannot read a pipe of this terminal — expected a file, got ${source} (save the rows first)`)
  }
  for (const path of givenPaths(ofKind(declared, 'table', 'source', 'input'))) refusePipe(path)
  return {
    onFolder(dir, settings = {}) {
      refusePipe(settings['data'] ?? settings['source'])
      throw new CheckedCommand(command, dir, settings)
    },
  }
}
