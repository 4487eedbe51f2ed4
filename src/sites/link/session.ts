/**
 * Encrypted messages between a site and the coordinator. The broker is not trusted, and nothing is sent again: if a piece is missing, the
 * session ends, and the run restarts from its checkpoint in a new one.
 *
 *     packet:   kind │ session (8 bytes) │ number (6 bytes) │ encrypted [is last │ piece of a message]
 */
import type { ProtocolError } from '../../base/errors.ts'
import { decrypt, encrypt } from '../../engine/privacy/ciphers.ts'
import { invalid, tooLarge } from './codec.ts'
import type { AgreedKeys } from './handshake.ts'

/** The first byte of each packet. With `reset`, the sender has no session, or has lost its connection. */
export const packetKinds = { offer: 0, answer: 1, data: 2, reset: 3 } as const
export const resetPacket = Buffer.of(packetKinds.reset)
export const sessionContext = Buffer.from('tutti session')
/** An answer begins with this many bytes of its offer, because the answer to an older offer may still arrive. */
export const echoBytes = 8

/** The size of a piece. It is below the limits of common brokers and proxies. */
export const pieceBytes = 2 ** 18
const headBytes = 15

/** Both sides send an empty message at this interval, in ms. */
export const heartbeatMs = 3000
/** Beats are counted instead of time, so that a side that was busy itself does not blame the other. */
const mostSilentBeats = 20

/** The effect of one packet. After `isBroken`, the session is useless. */
export interface Received {
  readonly message?: Buffer
  readonly refusal?: ProtocolError
  readonly isBroken?: true
}

export class Session {
  readonly other: Uint8Array
  /** The size limit of a message from the other side. */
  mostBytes = pieceBytes
  readonly #keys: AgreedKeys
  readonly #id: Buffer
  readonly #publish: (packet: Buffer) => void
  #pieces: Uint8Array[] = []
  #sent = 0
  #received = 0
  #silentBeats = 0

  constructor(keys: AgreedKeys, publish: (packet: Buffer) => void) {
    this.other = keys.other
    this.#keys = keys
    this.#id = Buffer.from(keys.hash.subarray(0, 8))
    this.#publish = publish
  }

  send(message: Uint8Array): void {
    for (let at = 0; at === 0 || at < message.length; at += pieceBytes) {
      const head = Buffer.concat([Buffer.of(packetKinds.data), this.#id], headBytes)
      head.writeUIntLE(this.#sent, 9, 6)
      const piece = Buffer.concat([Buffer.of(Number(at + pieceBytes >= message.length)), message.subarray(at, at + pieceBytes)])
      this.#publish(Buffer.concat([head, encrypt(this.#keys.sending, 0, this.#sent++, piece)]))
    }
  }

  /** Whether a packet of data names this session. */
  owns(packet: Buffer): boolean {
    return packet.length > headBytes && this.#id.equals(packet.subarray(1, 9))
  }

  receive(packet: Buffer): Received {
    const number = packet.readUIntLE(9, 6)
    const piece = decrypt(this.#keys.receiving, 0, number, packet.subarray(headBytes))
    if (piece === undefined) return { refusal: invalid('it was changed on its way') }
    if (number < this.#received) return { refusal: invalid('it has arrived before') }
    if (number > this.#received) return { refusal: invalid('an earlier one is missing'), isBroken: true }
    this.#received++
    this.#silentBeats = 0
    if (this.#pieces.length * pieceBytes + piece.length - 1 > this.mostBytes) return { refusal: tooLarge(this.mostBytes), isBroken: true }
    this.#pieces.push(piece.subarray(1))
    if (piece[0] !== 1) return {}
    const message = Buffer.concat(this.#pieces)
    this.#pieces = []
    return message.length > 0 ? { message } : {}
  }

  /** Sends a heartbeat. @returns false if the other side has been silent for too long */
  beat(): boolean {
    this.send(new Uint8Array(0))
    return ++this.#silentBeats <= mostSilentBeats
  }
}
