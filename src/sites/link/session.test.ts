import { randomBytes } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { KeyPair } from '../../engine/privacy/ciphers.ts'
import { answerOffer, offerKeys } from './handshake.ts'
import { pieceBytes, Session, sessionContext } from './session.ts'

const [site, coordinator] = [new KeyPair(), new KeyPair()]

function connected() {
  const offer = offerKeys(site, coordinator.publicKey, sessionContext)
  const answer = answerOffer(coordinator, offer.message, sessionContext)!
  const sent: Buffer[] = []
  const sender = new Session(offer.finish(answer.message)!, (packet) => sent.push(packet))
  const packetsOf = (message: Uint8Array): [Buffer, ...Buffer[]] => {
    sender.send(message)
    return sent.splice(0) as [Buffer]
  }
  return { packetsOf, receiver: new Session(answer.keys, () => {}) }
}

describe('a session', () => {
  it.each([1, pieceBytes, 2 * pieceBytes + 1])('delivers a message of %i bytes, and hides it', (length) => {
    const { packetsOf, receiver } = connected()
    receiver.mostBytes = length
    const message = randomBytes(length)
    const packets = packetsOf(message)
    expect(packets.flatMap((packet) => receiver.receive(packet).message?.equals(message) ?? [])).toEqual([true])
    if (length > 16) expect(packets[0].includes(message.subarray(0, 16))).toBe(false)
  })

  it('refuses a change of any byte, and a repeated packet', () => {
    const { packetsOf, receiver } = connected()
    const [packet] = packetsOf(Buffer.from('term'))
    for (let at = 9; at < packet.length; at++)
      expect(receiver.receive(Buffer.from(packet.with(at, packet[at]! ^ 1))).refusal?.message).toMatch(/it was changed on its way$/)
    expect(receiver.receive(packet)).toEqual({ message: Buffer.from('term') })
    expect(receiver.receive(packet).refusal?.message).toMatch(/it has arrived before$/)
  })

  it('refuses a packet of an earlier session', () => {
    const [packet] = connected().packetsOf(Buffer.from('term'))
    const { receiver } = connected()
    expect([receiver.owns(packet), receiver.receive(packet).message]).toEqual([false, undefined])
  })

  it('ends if a packet is missing, or if a message is too large', () => {
    const [first, second] = [connected(), connected()]
    first.packetsOf(Buffer.from('lost'))
    expect(first.receiver.receive(first.packetsOf(Buffer.from('term'))[0])).toMatchObject({ isBroken: true })
    const received = second.packetsOf(Buffer.alloc(pieceBytes + 1)).map((packet) => second.receiver.receive(packet))
    expect(received).toMatchObject([{}, { isBroken: true, refusal: { message: expect.stringMatching(/larger than 256 KiB$/) } }])
  })

  it('does not begin with a changed answer', () => {
    const offer = offerKeys(site, coordinator.publicKey, sessionContext)
    const { message } = answerOffer(coordinator, offer.message, sessionContext)!
    expect(offer.finish(message.with(-1, message.at(-1)! ^ 1))).toBeUndefined()
  })

  it('does not begin with another coordinator', () => {
    expect(answerOffer(new KeyPair(), offerKeys(site, coordinator.publicKey, sessionContext).message, sessionContext)).toBeUndefined()
  })
})
