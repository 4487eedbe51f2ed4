import type { Work } from '../../engine/records/driver-folder.ts'

/** The reports of a command with a run folder, so that it can be detached, submitted, followed and stopped. */
export interface RunWatcher {
  /**
   * The command has checked its flags, and has read no rows yet. This throws if the command is meant to run elsewhere.
   * @param settings - The flags, including those of a configuration file or a resumed run
   */
  onFolder(dir: string, settings?: Readonly<Record<string, unknown>>): void
  /** An event of a run or a stream. */
  onEvent?(event: WatchedEvent): void
  /** A progress display has changed, or has ended. */
  onWork?(work: Work | undefined): void
}

export interface WatchedEvent {
  readonly type: string
  readonly workers?: number
  readonly hosts?: readonly string[]
}
