/**
 * The files through which other processes watch and stop a command, also from another host. The lock of a run folder covers only one
 * training, but the lock of this subfolder covers the whole command.
 */
import { existsSync, mkdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { objectIn } from '../../base/files/object-in.ts'
import { temporaryName, writeError } from '../../base/files/replace-file.ts'
import { readText } from '../../base/memory/machine.ts'
import { driverFormat } from '../../stored/command.ts'
import { headOf, upgradedIfOwn } from '../../stored/format.ts'
import { type FolderLock, lockFile, lockFolder, readLock } from './folder-lock.ts'

/** The state of a progress bar. `total` is 0 if it is unknown. */
export interface Work {
  readonly title: string
  readonly unit: string
  readonly done: number
  readonly total: number
  readonly text?: string | undefined
}

export interface DriverProgress {
  readonly hasStepped?: boolean
  readonly work?: Work | undefined
  readonly workers?: number | undefined
  readonly hosts?: readonly string[] | undefined
}

export interface SlurmJob {
  readonly id: string
  readonly cluster?: string | undefined
}

export type LogName = 'stdout' | 'stderr'

interface Files {
  /** The sizes of the logs before this command, in bytes. */
  readonly logs: Readonly<Record<LogName, number>>
  readonly progress: DriverProgress
  /** Exists if the user has asked the command to stop. */
  readonly stop: object
  /** `mayReturn` means that Slurm may start the job again. */
  readonly outcome: { readonly exitCode: number; readonly mayReturn?: boolean }
  readonly job: SlurmJob
  /** `numFruitless` counts the last starts of a job that reached no new step. */
  readonly starts: { readonly nodes: string; readonly numFruitless: number }
}

const names = ['logs', 'progress', 'stop', 'outcome', 'job', 'starts'] as const

export class DriverFolder {
  /** The run folder. */
  readonly dir: string
  readonly #path: string

  constructor(dir: string) {
    this.dir = dir
    this.#path = join(dir, '.driver')
  }

  /** @throws {ConfigError} if another command has the lock */
  lock(): FolderLock {
    mkdirSync(this.#path, { recursive: true })
    return lockFolder(this.#path, 'threads')
  }

  get lockPath(): string {
    return join(this.#path, lockFile)
  }

  get holder(): ReturnType<typeof readLock> {
    try {
      return readLock(this.#path)
    } catch (error) {
      // The command has just ended.
      if (!existsSync(this.#path)) return undefined
      throw error
    }
  }

  read<Name extends keyof Files>(name: Name): Files[Name] | undefined {
    const path = this.pathOf(name)
    const found = upgradedIfOwn(driverFormat, objectIn(readText(path) ?? ''), path)
    if (!found) return undefined
    const { format: _format, version: _version, ...content } = found
    return content as Files[Name]
  }

  /** Unlike `replaceFile`, this does not wait for the disk, because the progress is written every second. */
  write<Name extends keyof Files>(name: Name, value: Files[Name]): void {
    const temporary = temporaryName(this.pathOf(name))
    try {
      mkdirSync(this.#path, { recursive: true })
      writeFileSync(temporary, JSON.stringify({ ...headOf(driverFormat), ...value }))
      renameSync(temporary, this.pathOf(name))
    } catch (cause) {
      rmSync(temporary, { force: true })
      throw writeError(this.pathOf(name), cause)
    }
  }

  get isStopped(): boolean {
    return existsSync(this.pathOf('stop'))
  }

  pathOf(name: keyof Files): string {
    return join(this.#path, `${name}.json`)
  }

  logOf(name: LogName): string {
    return join(this.dir, `${name}.log`)
  }

  /** Removes the files of an earlier command or start. */
  forget(which: readonly (keyof Files)[] = names): void {
    for (const name of which) rmSync(this.pathOf(name), { force: true })
  }

  /** Prepares for a command that appends its output to the logs. */
  beginLogs(): void {
    const sizeOf = (name: LogName): number => statSync(this.logOf(name), { throwIfNoEntry: false })?.size ?? 0
    this.forget()
    this.write('logs', { stdout: sizeOf('stdout'), stderr: sizeOf('stderr') })
  }

  remove(): void {
    rmSync(this.#path, { recursive: true, force: true, maxRetries: 3 })
  }
}
