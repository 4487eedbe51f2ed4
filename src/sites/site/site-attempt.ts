/** One attempt at a site: its messages to the coordinator, and the answers that it waits for. */
import { AbortError, ProtocolError } from '../../base/errors.ts'
import { encode } from '../link/codec.ts'
import { asBytes, digestOf } from '../link/identity.ts'
import type { FromCoordinator, FromSite, OfType } from '../link/messages.ts'
import { type Summed, summedTypeOf } from '../shared/fixed-point.ts'
import { agreeOnMasks, type Masking } from '../shared/masks.ts'
import type { Line } from './line.ts'

export type Start = OfType<FromCoordinator, 'start'>
type Answer = OfType<FromCoordinator, 'keys' | 'total'>
type WithoutAttempt<Message> = Message extends { readonly attempt?: unknown } ? Omit<Message, 'attempt'> : never

/** Returns the total of a term over all sites. */
export type Sum = (term: Summed) => Promise<Summed>

/** For tests: sees each term before it is masked, and each other message. */
export type Watcher = (leaving: Summed | FromSite) => void

export class SiteAttempt {
  readonly start: Start
  /** Aborted when the attempt has ended. Nothing leaves after that. */
  readonly signal: AbortSignal
  /** Receives the messages that steer a worker. */
  onCommand: (message: OfType<FromCoordinator, 'commit' | 'stop'>) => void = () => {}
  /** Each runs before every message, and throws if nothing but a refusal may leave. */
  readonly guards: (() => void)[] = []
  /** Whether the attempt has ended because a site refused it. */
  isRefused = false
  readonly #line: Line
  readonly #watch: Watcher | undefined
  readonly #end = new AbortController()
  readonly #waiting: { resolve(answer: Answer): void; reject(error: unknown): void }[] = []

  constructor(start: Start, line: Line, watch?: Watcher) {
    this.start = start
    this.signal = this.#end.signal
    this.#line = line
    this.#watch = watch
  }

  send(message: WithoutAttempt<FromSite>): void {
    this.signal.throwIfAborted()
    if (message.type !== 'refused') for (const guard of this.guards) guard()
    const whole = { ...message, attempt: this.start.attempt } as FromSite
    if (whole.type !== 'term') this.#watch?.(whole)
    this.#line.send(whole)
  }

  /** A key that only this site knows. */
  secretFor(purpose: string): Uint8Array {
    return asBytes(digestOf(purpose, this.#line.keys.secret))
  }

  receive(message: OfType<FromCoordinator, 'keys' | 'total' | 'commit' | 'stop'>): void {
    if (message.type === 'commit' || message.type === 'stop') this.onCommand(message)
    else this.#waiting.shift()?.resolve(message)
  }

  end(): void {
    this.#end.abort(new AbortError('the coordinator has ended the request'))
    for (const { reject } of this.#waiting.splice(0)) reject(this.signal.reason)
  }

  /**
   * Agrees on masks with the other sites. They must have got the same message `start`.
   * @param earlier - The `history` at the checkpoint from which the site resumes. It must be the same at all sites, too.
   */
  async openSums(earlier: Uint8Array = new Uint8Array(0)): Promise<Sum & Pick<Masking, 'history'>> {
    const exchange = async (messages: readonly Uint8Array[]) =>
      (await this.#ask({ type: 'keys', messages: [...messages] as Uint8Array<ArrayBuffer>[] }, 'keys')).messages
    const masks = await agreeOnMasks(this.#line.keys, this.start.members, asBytes(digestOf(encode(this.start), earlier)), exchange)
    const sum: Sum = async (term) => {
      this.#watch?.(term)
      const { values } = await this.#ask({ type: 'term', dtype: summedTypeOf(term), words: masks.mask(term) }, 'total')
      masks.accept(values)
      if (values.length === term.length && values.constructor === term.constructor) return values
      throw new ProtocolError('the coordinator has sent a total that does not fit its term')
    }
    // A mask depends on the previous total, so sums that overlap must wait for each other.
    let last: Promise<unknown> = Promise.resolve()
    const inTurn: Sum = (term) => {
      const total = last.then(() => sum(term))
      last = total
      return total
    }
    return Object.assign(inTurn, { history: masks.history })
  }

  async #ask<Type extends Answer['type']>(message: WithoutAttempt<FromSite>, type: Type): Promise<OfType<Answer, Type>> {
    this.send(message)
    const answer = await new Promise<Answer>((resolve, reject) => this.#waiting.push({ resolve, reject }))
    if (answer.type === type) return answer as OfType<Answer, Type>
    throw new ProtocolError(`the coordinator has sent ${answer.type} instead of ${type}`)
  }
}
