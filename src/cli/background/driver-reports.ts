import { readdirSync } from 'node:fs'
import { beforeExitNow } from '../../base/before-exit.ts'
import { watchPasses } from '../../data/splits/progress.ts'
import { DriverFolder, type DriverProgress, type Work } from '../../engine/records/driver-folder.ts'
import type { FolderLock } from '../../engine/records/folder-lock.ts'
import { requireOneDriver } from '../options/one-driver.ts'
import type { Settings } from '../options/run-options.ts'
import type { RunWatcher, WatchedEvent } from '../terminal/run-watcher.ts'

const reportEveryMs = 1000

/** Writes the progress of this process for `tutti runs --follow`. Without a supervisor, it also holds the lock, and obeys `--stop`. */
export class DriverReports implements RunWatcher, Disposable {
  readonly #isSupervised: boolean
  #folder: DriverFolder | undefined
  #lock: FolderLock | undefined
  #progress: DriverProgress = {}
  #written: DriverProgress | undefined
  #reportedMs = 0
  #isStopping = false
  #unwatch: (() => void) | undefined

  constructor(isSupervised: boolean) {
    this.#isSupervised = isSupervised
  }

  onFolder(dir: string, settings: Settings = {}): void {
    if (this.#folder) return
    // Only now are the settings of `--config` and `--resume` known.
    if (!this.#isSupervised) requireOneDriver(settings)
    this.#folder = new DriverFolder(dir)
    const timer = setInterval(() => this.#report(), reportEveryMs).unref()
    // A pass over a large table may block the timer.
    const passes = watchPasses(() => this.#reportIfDue())
    const forget = beforeExitNow(() => this[Symbol.dispose]())
    this.#unwatch = () => {
      clearInterval(timer)
      passes[Symbol.dispose]()
      forget()
    }
  }

  onEvent({ type, workers, hosts }: WatchedEvent): void {
    if (type === 'restarted') this.#progress = { ...this.#progress, workers, hosts }
    else if (type === 'step' && !this.#progress.hasStepped) this.#progress = { ...this.#progress, hasStepped: true }
    else if (type !== 'preflight') return
    this.#report()
  }

  onWork(work: Work | undefined): void {
    this.#progress = { ...this.#progress, work }
    this.#reportIfDue()
  }

  [Symbol.dispose](): void {
    const [folder, lock] = [this.#folder, this.#lock]
    this.#folder = this.#lock = undefined
    this.#unwatch?.()
    if (!folder || !lock) return
    ifPossible(() => {
      lock[Symbol.dispose]()
      // A standby may have taken over.
      if (!folder.holder) folder.remove()
    })
  }

  #reportIfDue(): void {
    if (performance.now() - this.#reportedMs >= reportEveryMs) this.#report()
  }

  #report(): void {
    const folder = this.#folder
    if (!folder || this.#lock?.lost.aborted) return
    this.#reportedMs = performance.now()
    ifPossible(() => {
      if (!this.#isSupervised && !this.#lock) {
        // A command that fails early must leave no folder, so this waits until the command has written there.
        if (readdirSync(folder.dir).length === 0) return
        this.#lock = folder.lock()
        folder.forget()
      }
      if (this.#lock && folder.isStopped) this.#isStopping ||= process.kill(process.pid, 'SIGTERM')
      if (this.#written !== this.#progress) folder.write('progress', this.#progress)
      this.#written = this.#progress
    })
  }
}

function ifPossible(action: () => void): void {
  try {
    action()
  } catch {
    // The folder is missing, full or in use. The run reports that itself if it matters.
  }
}
