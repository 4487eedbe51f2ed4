import { randomBytes } from 'node:crypto'
import { expect, it } from 'vitest'
import { newKey, seal, unseal } from './sealing.ts'

const key = newKey()

it.each([0, 1, 2 ** 18, 2 ** 19 + 3])('%i bytes arrive, and two packets of them differ', (length) => {
  const [content, into] = [randomBytes(length), Buffer.alloc(length)]
  const packet = seal(key, '0 1 7', content)
  unseal(key, '0 1 7', packet, into)
  expect(into.equals(content)).toBe(true)
  expect(Buffer.compare(seal(key, '0 1 7', content), packet)).not.toBe(0)
})

it('refuses a changed bit, another key and another address', () => {
  const packet = seal(key, '0 1 7', randomBytes(5))
  const opening =
    (bytes: Uint8Array, address = '0 1 7', own = key) =>
    () =>
      unseal(own, address, bytes, new Uint8Array(5))
  for (const at of packet.keys()) expect(opening(Uint8Array.from(packet).with(at, packet[at]! ^ 1))).toThrow('changed on its way')
  expect(opening(packet, '1 0 7')).toThrow('changed on its way')
  expect(opening(packet, '0 1 7', newKey())).toThrow('changed on its way')
})
