import { createSocket } from 'node:dgram'
import { expect, it, onTestFinished } from 'vitest'
import { listenWithin, parsePorts } from './ports.ts'

it.each(['50000', '50100-50000', '22-100', '65000-70000', '50000-50002', 'all'])('rejects the range %s', (ports) => {
  expect(() => parsePorts(ports)).toThrow('such as 50000-50100')
})

it('skips ports that are in use, until none is left', async () => {
  const taken: number[] = []
  async function takeAll(): Promise<void> {
    while (taken.length <= 20) {
      const socket = createSocket('udp4')
      onTestFinished(() => void socket.close())
      await listenWithin('61200-61229', (port) => socket.bind(port, '127.0.0.1'))
      taken.push(socket.address().port)
    }
  }
  await expect(takeAll()).rejects.toThrow('all are in use')
  expect(new Set(taken.map((port) => port >= 61_200 && port < 61_220))).toEqual(new Set([true]))
})
