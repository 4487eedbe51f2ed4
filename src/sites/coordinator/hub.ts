/** The coordinator's end of the links to all sites. It starts the built-in broker, and knows which sites are there. */
import { ProtocolError, type TuttiError } from '../../base/errors.ts'
import { packageVersion } from '../../base/files/versions.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { formatSeconds } from '../../base/text/format.ts'
import type { KeyPair } from '../../engine/privacy/ciphers.ts'
import { calendarMs } from '../link/calendar.ts'
import { type Broker, startBroker } from '../link/broker.ts'
import { CountedNotes } from '../link/counted-notes.ts'
import { decode, encode, limits } from '../link/codec.ts'
import { Connection } from '../link/connection.ts'
import { dial, logIn } from '../link/dial.ts'
import { answerOffer } from '../link/handshake.ts'
import { asBytes, asText, digestOf, idOf, type Member, mostSites, topicsOf } from '../link/identity.ts'
import { type FromCoordinator, type FromSite, fromSite, type OfType } from '../link/messages.ts'
import { readSecrets } from '../link/private-files.ts'
import { echoBytes, heartbeatMs, packetKinds, resetPacket, Session, sessionContext } from '../link/session.ts'
import { type GroupState, holdGroup, listenAddress, openInvitations, readGroup, writeGroup } from './group-folder.ts'

/** The clock of a site may differ by this much, in ms. Otherwise its log could not be compared with the record of a run. */
const mostClockMs = 10 * 60 * 1000

type Hello = OfType<FromSite, 'hello'>

/** The sessions of one key. A new one replaces the old one only with its first message, because anyone can repeat an offer. */
interface Peer {
  offered?: Session | undefined
  session?: Session | undefined
  hello?: Hello | undefined
  /** Why a member cannot take part. */
  problem?: string | undefined
}

export interface HubListener {
  onMessage?(name: string, message: Exclude<FromSite, Hello>, bytes: number): void
  /** A site has come or gone. */
  onChange?(name: string): void
}

export class Hub implements AsyncDisposable {
  listener: HubListener = {}
  isClosed = false
  /** The name of the run folder, for the logs of the sites. */
  runName: string | undefined
  readonly #dir: string
  readonly #keys: KeyPair
  readonly #topics: ReturnType<typeof topicsOf>
  readonly #note: (text: string) => void
  readonly #refusals = new CountedNotes((text) => this.#note(text))
  readonly #peers = new Map<string, Peer>()
  readonly #lock: Disposable
  #group: GroupState
  #broker: Broker | undefined
  #connection: Connection | undefined
  #timer: NodeJS.Timeout | undefined
  #lastTurn: Promise<unknown> = Promise.resolve()

  /** @param note - Receives a line for each message or key that is refused @throws if the broker cannot be started or reached */
  static async open(dir: string, note: (text: string) => void): Promise<Hub> {
    const hub = new Hub(dir, note)
    await hub.#connect().catch(async (error: unknown) => {
      await hub[Symbol.asyncDispose]()
      throw error
    })
    return hub
  }

  private constructor(dir: string, note: (text: string) => void) {
    this.#dir = dir
    this.#keys = readSecrets(dir).keys
    this.#group = readGroup(dir)
    this.#topics = topicsOf(this.#keys.publicKey)
    this.#note = (text) => note(shownText(text))
    this.#lock = holdGroup(dir)
  }

  get group(): GroupState {
    return this.#group
  }

  /** The public part of each member, by rank. */
  get members(): Member[] {
    return this.#group.members.map(({ name, key }) => ({ name, key }))
  }

  /** Whether a member is connected, and if so, any reason why it cannot take part. */
  stateOf(name: string): { readonly isThere: boolean; readonly problem: string | undefined } {
    const peer = this.#peerOf(name)
    return { isThere: peer?.hello !== undefined, problem: peer?.problem }
  }

  /** The names of the sites that have a valid invitation, and wait to be admitted. */
  get applicants(): string[] {
    return [...this.#peers].flatMap(([id, { hello }]) => (hello && !this.#memberOf(id) ? [hello.name] : []))
  }

  /** Makes one of the {@link applicants} a member, and uses up its invitation. */
  admit(name: string): void {
    const [id, peer] = [...this.#peers].find(([each, { hello }]) => hello?.name === name && !this.#memberOf(each))!
    const { secret, login } = peer.hello!.join!
    const invitations = openInvitations(this.#group).filter(({ hash }) => hash !== digestOf(secret))
    this.#group = { ...this.#group, invitations, members: [...this.#group.members, { name, key: asText(peer.session!.other), login }] }
    writeGroup(this.#dir, this.#group)
    // Another applicant may have the same invitation or the same name.
    for (const [other, each] of this.#peers)
      if (each.hello && (other === id || !this.#memberOf(other))) this.#greet(other, each, each.hello)
  }

  /** Sites carry out one request at a time, so `work` waits for that of earlier calls. */
  inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#lastTurn.then(work)
    this.#lastTurn = result.catch(() => {})
    return result
  }

  /** A message to a site that is not there is dropped. */
  send(names: readonly string[], message: FromCoordinator): void {
    const bytes = encode(message)
    for (const name of names) this.#peerOf(name)?.session?.send(bytes)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#refusals[Symbol.dispose]()
    this.isClosed = true
    this.listener.onChange?.('')
    clearInterval(this.#timer)
    this.#connection?.publish(this.#topics.all, resetPacket)
    await this.#connection?.[Symbol.asyncDispose]()
    await this.#broker?.[Symbol.asyncDispose]()
    this.#lock[Symbol.dispose]()
  }

  async #connect(): Promise<void> {
    const { contact, listen, certificate } = this.#group
    const topics = this.#topics
    const admits = (id: string, password: string) => this.#admits(id, password)
    if (listen !== undefined)
      this.#broker = await startBroker({
        ...listenAddress(listen),
        certificate: certificate ?? '',
        key: readSecrets(this.#dir).tls ?? '',
        topics,
        admits,
      })
    const [broker, login] = [
      this.#broker,
      { id: `coordinator-${idOf(this.#keys.publicKey)}`, password: '', will: topics.all, topics: [topics.up('+')] },
    ]
    let [hasOpened, lastProblem] = [false, '']
    await new Promise<void>((resolve, reject) => {
      this.#connection = new Connection({
        dial: (signal) => (broker ? logIn(broker.stream, login, {}) : dial(contact, login, signal)),
        onOpen: () => {
          hasOpened = true
          this.#connection?.publish(topics.all, resetPacket)
          resolve()
        },
        onPacket: (topic, packet) => this.#receive(topic.slice(topic.lastIndexOf('/') + 1), packet),
        onClose: () => {
          for (const id of this.#peers.keys()) this.#drop(id)
        },
        onProblem: (error: TuttiError) => {
          if (!hasOpened) throw error
          if (error.message !== lastProblem) this.#note(`${error.message}; the coordinator keeps trying`)
          lastProblem = error.message
        },
      })
      this.#connection.ended.catch(reject)
    })
    this.#timer = setInterval(() => {
      for (const [id, { session, offered }] of this.#peers) if ((session ?? offered)?.beat() === false) this.#reset(id)
    }, heartbeatMs)
  }

  #memberOf(id: string): GroupState['members'][number] | undefined {
    return this.#group.members.find(({ key }) => idOfKey(key) === id)
  }

  #peerOf(name: string): Peer | undefined {
    const member = this.#group.members.find((each) => each.name === name)
    return member && this.#peers.get(idOfKey(member.key))
  }

  #isInvited(secret: string | undefined): boolean {
    return openInvitations(this.#group).some(({ hash }) => hash === digestOf(secret ?? ''))
  }

  /** An invitation must not open the topics of a member. */
  #admits(id: string, password: string): string | undefined {
    const [login = '', secret] = password.split(' ')
    const member = this.#memberOf(id)
    if (member) return member.login === digestOf(login) ? id : undefined
    return /^[\da-f]{24}$/.test(id) && this.#isInvited(secret) ? secret : undefined
  }

  #publish(id: string, packet: Buffer): void {
    this.#connection?.publish(this.#topics.down(id), packet)
  }

  #drop(id: string): void {
    const hello = this.#peers.get(id)?.hello
    this.#peers.delete(id)
    if (hello) this.listener.onChange?.(this.#memberOf(id)?.name ?? '')
  }

  #reset(id: string): void {
    this.#drop(id)
    this.#publish(id, resetPacket)
  }

  #receive(id: string, packet: Buffer): void {
    if (packet[0] === packetKinds.offer) return this.#answer(id, packet.subarray(1))
    if (packet[0] === packetKinds.reset) return this.#peers.get(id)?.session && this.#reset(id)
    const peer = this.#peers.get(id)
    const session = [peer?.session, peer?.offered].find((each) => each?.owns(packet))
    if (!peer || !session) return
    const { message, refusal, isBroken } = session.receive(packet)
    const refuse = (error: Error): void => this.#refusals.add(`${error.message} (from ${this.#memberOf(id)?.name ?? 'an unknown site'})`)
    if (refusal) refuse(refusal)
    if (isBroken) this.#reset(id)
    if (!message) return
    let decoded: FromSite
    try {
      decoded = decode(fromSite, message)
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error
      refuse(error)
      return this.#reset(id)
    }
    const member = this.#memberOf(id)
    if (decoded.type === 'hello' && session === peer.offered) {
      this.#drop(id)
      this.#greet(id, { session }, decoded)
    } else if (decoded.type !== 'hello' && member && session === peer.session)
      this.listener.onMessage?.(member.name, decoded, message.length)
  }

  #answer(id: string, offer: Buffer): void {
    const answer = answerOffer(this.#keys, offer, sessionContext)
    if (!answer || idOf(answer.keys.other) !== id || (!this.#memberOf(id) && this.#peers.size >= 2 * mostSites)) return
    this.#peers.set(id, { ...this.#peers.get(id), offered: new Session(answer.keys, (packet) => this.#publish(id, packet)) })
    this.#publish(id, Buffer.concat([Buffer.of(packetKinds.answer), offer.subarray(0, echoBytes), answer.message]))
  }

  #greet(id: string, { session }: Peer, hello: Hello): void {
    const member = this.#memberOf(id)
    const refusal = member ? undefined : this.#refusalOf(hello)
    if (refusal !== undefined) {
      this.#peers.delete(id)
      this.#refusals.add(`a site that calls itself ${hello.name} is refused, because ${refusal}`)
      return session!.send(encode({ type: 'refused', reason: refusal }))
    }
    this.#peers.set(id, { session, hello, problem: problemOf(hello) })
    if (member) {
      session!.mostBytes = limits.messageBytes
      session!.send(encode({ type: 'welcome', members: this.members }))
    }
    this.listener.onChange?.(member?.name ?? '')
  }

  #refusalOf({ name, join }: Hello): string | undefined {
    const { members } = this.#group
    if (!join) return 'its key is not in the group'
    if (!this.#isInvited(join.secret)) return 'its invitation is used or has expired'
    if (members.some((each) => each.name === name)) return `the group has another site with the name ${name}`
    return members.length >= mostSites ? `the group has ${mostSites} sites already` : undefined
  }
}

const ids = new Map<string, string>()
const idOfKey = (key: string): string => ids.get(key) ?? ids.set(key, idOf(asBytes(key))).get(key)!

function problemOf({ version, time }: Hello): string | undefined {
  const own = packageVersion()
  if (version !== own) return `has tutti ${shownText(version)} — expected ${own}, as the coordinator has (install the same version on both)`
  const aheadMs = time - calendarMs()
  if (Math.abs(aheadMs) <= mostClockMs) return undefined
  return `has a clock that is ${formatSeconds(Math.abs(aheadMs) / 1000)} ${aheadMs > 0 ? 'ahead of' : 'behind'} the coordinator's (set the time on both machines)`
}
