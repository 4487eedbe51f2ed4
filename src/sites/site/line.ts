/** The end of a site of its link to the coordinator. All that leaves a site passes through {@link Line.send}. */
import { ProtocolError, type TuttiError } from '../../base/errors.ts'
import { packageVersion } from '../../base/files/versions.ts'
import type { KeyPair } from '../../engine/privacy/ciphers.ts'
import { calendarMs } from '../link/calendar.ts'
import { decode, encode, limits } from '../link/codec.ts'
import { Connection } from '../link/connection.ts'
import { dial } from '../link/dial.ts'
import { type Offer, offerKeys } from '../link/handshake.ts'
import { asBytes, digestOf, idOf, topicsOf } from '../link/identity.ts'
import { type FromCoordinator, type FromSite, fromCoordinator } from '../link/messages.ts'
import { readSecrets } from '../link/private-files.ts'
import { echoBytes, heartbeatMs, packetKinds, resetPacket, Session, sessionContext } from '../link/session.ts'
import { readSite, type SiteState } from './site-folder.ts'
import { appendLog, entryFor } from './site-log.ts'

export interface LineListener {
  onMessage(message: FromCoordinator): void
  /** The session has ended, and with it any attempt. */
  onReset(): void
  /** A connection or a message has failed. If it throws, the line ends. */
  onProblem(error: TuttiError): void
}

export class Line implements AsyncDisposable {
  readonly keys: KeyPair
  /** Rejects with the error that has ended the line. */
  readonly ended: Promise<void>
  readonly #dir: string
  readonly #site: SiteState
  readonly #login: string
  readonly #listener: LineListener
  readonly #connection: Connection
  readonly #publish: (packet: Buffer) => void
  readonly #timer: NodeJS.Timeout
  #fail: (error: unknown) => void = () => {}
  #offer: Offer | undefined
  #offeredAt = 0
  #session: Session | undefined

  constructor(dir: string, listener: LineListener) {
    const site = readSite(dir)
    const { keys, login = '' } = readSecrets(dir)
    const [id, topics] = [idOf(keys.publicKey), topicsOf(asBytes(site.contact.coordinator))]
    const account = { id, password: `${login} ${site.invitation ?? ''}`, will: topics.up(id), topics: [topics.all, topics.down(id)] }
    this.keys = keys
    this.#dir = dir
    this.#site = site
    this.#login = login
    this.#listener = listener
    this.#publish = (packet) => this.#connection.publish(topics.up(id), packet)
    this.#connection = new Connection({
      dial: (signal) => dial(site.contact, account, signal),
      onOpen: () => this.#startAgain(),
      onPacket: (_, packet) => this.#guarded(() => this.#receive(packet)),
      onClose: () => this.#endSession(),
      onProblem: (error) => listener.onProblem(error),
    })
    this.ended = Promise.race([this.#connection.ended, new Promise<never>((_, reject) => (this.#fail = reject))])
    this.#timer = setInterval(() => this.#beat(), heartbeatMs)
  }

  /** Logs a message, and sends it. Without a session, it does nothing. */
  send(message: FromSite): void {
    if (!this.#session) return
    const bytes = encode(message)
    appendLog(this.#dir, entryFor(message, bytes.length))
    this.#session.send(bytes)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer)
    this.#publish(resetPacket)
    await this.#connection[Symbol.asyncDispose]()
  }

  #beat(): void {
    if (this.#session?.beat() === false) this.#connection.reconnect()
    else if (!this.#session && performance.now() - this.#offeredAt > heartbeatMs) this.#startAgain()
  }

  #startAgain(): void {
    this.#endSession()
    this.#offer = offerKeys(this.keys, asBytes(this.#site.contact.coordinator), sessionContext)
    this.#offeredAt = performance.now()
    this.#publish(Buffer.concat([Buffer.of(packetKinds.offer), this.#offer.message]))
  }

  #endSession(): void {
    if (this.#session) this.#listener.onReset()
    this.#session = undefined
  }

  #receive(packet: Buffer): void {
    if (packet[0] === packetKinds.reset) this.#startAgain()
    else if (packet[0] === packetKinds.answer) this.#begin(packet.subarray(1))
    else if (this.#session?.owns(packet)) {
      const { message, refusal, isBroken } = this.#session.receive(packet)
      if (refusal) this.#listener.onProblem(refusal)
      if (isBroken) this.#startAgain()
      const decoded = message && this.#decoded(message)
      if (decoded) this.#listener.onMessage(decoded)
    }
  }

  #decoded(bytes: Buffer): FromCoordinator | undefined {
    try {
      return decode(fromCoordinator, bytes)
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error
      this.#listener.onProblem(error)
      this.send({ type: 'refused', code: 'rules', reason: error.message.replace('sites: ', '') })
      return undefined
    }
  }

  #begin(answer: Buffer): void {
    const offer = this.#offer
    if (!offer || !answer.subarray(0, echoBytes).equals(offer.message.subarray(0, echoBytes))) return
    this.#offer = undefined
    const keys = offer.finish(answer.subarray(echoBytes))
    if (!keys) return this.#listener.onProblem(new ProtocolError('sites: an answer is refused, because it is not from the coordinator'))
    this.#session = new Session(keys, this.#publish)
    this.#session.mostBytes = limits.messageBytes
    const { name, invitation } = this.#site
    const join = invitation === undefined ? undefined : { secret: invitation, login: digestOf(this.#login) }
    this.send({ type: 'hello', name, version: packageVersion(), time: calendarMs(), join })
  }

  #guarded(work: () => void): void {
    try {
      work()
    } catch (error) {
      this.#fail(error)
    }
  }
}
