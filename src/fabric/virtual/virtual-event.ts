import { ConfigError } from '../../base/errors.ts'
import type { Request } from '../communicator.ts'
import type { VirtualWorld } from './virtual-world.ts'

/** Something that happens at a virtual time. */
export class VirtualEvent implements Request {
  readonly label: string
  readonly missing: (() => readonly number[]) | undefined
  /** Receives the virtual seconds that a rank waits for this event. */
  waited: ((seconds: number) => void) | undefined
  /** The time of the event, or undefined until it is known. */
  doneAt: number | undefined
  error: unknown
  /** Called once it has happened. */
  readonly then: (() => void)[] = []
  readonly #world: VirtualWorld

  constructor(world: VirtualWorld, label: string, missing?: () => readonly number[]) {
    this.#world = world
    this.label = label
    this.missing = missing
  }

  complete(time: number, error?: unknown): void {
    this.doneAt = time
    this.error = error
    for (const each of this.then.splice(0)) each()
  }

  test(): boolean {
    if (!this.#world.reached(this.doneAt)) return false
    if (this.error !== undefined) throw this.error
    return true
  }

  wait(): void {
    if (this.test()) return
    throw new ConfigError(
      `${this.label}: cannot block — expected the request to be yielded on \`virtual\`, got wait() (yield it in the rank's generator)`,
    )
  }
}
