import { EventEmitter, once } from 'node:events'
import { describe, expect, it } from 'vitest'
import { splitCounter } from '../../data/splits/progress.ts'
import { watchInterrupts } from './interrupts.ts'
import { Output } from './output.ts'

function outputTo(lines: string[]): Output {
  const sink = { write: (text: string) => lines.push(text) }
  return new Output(sink, sink, false)
}

describe('watchInterrupts', () => {
  it('aborts on the first signal, and exits only on a further Ctrl-C', () => {
    const lines: string[] = []
    const codes: number[] = []
    const emitter = new EventEmitter()
    using interrupts = watchInterrupts(outputTo(lines), (code) => codes.push(code), emitter).listen('a checkpoint')
    expect(interrupts.signal.aborted).toBe(false)
    emitter.emit('SIGINT', 'SIGINT')
    expect(interrupts.signal.aborted).toBe(true)
    expect(lines).toEqual([expect.stringMatching(/^stopping, and saving a checkpoint [^\n]*\n$/)])
    expect(codes).toEqual([])
    emitter.emit('SIGHUP', 'SIGHUP')
    emitter.emit('SIGTERM', 'SIGTERM')
    expect(codes).toEqual([])
    emitter.emit('SIGINT', 'SIGINT')
    expect(codes).toEqual([130])
  })

  it('does not mention Ctrl-C after SIGTERM', () => {
    const lines: string[] = []
    const emitter = new EventEmitter()
    using _ = watchInterrupts(outputTo(lines), () => {}, emitter).listen('a checkpoint')
    emitter.emit('SIGTERM', 'SIGTERM')
    expect(lines).toEqual(['stopping, and saving a checkpoint\n'])
  })

  it('exits if a command has nothing to save and does not stop by itself', async () => {
    const lines: string[] = []
    const emitter = new EventEmitter()
    const ended = once(emitter, 'exit')
    using _ = watchInterrupts(outputTo(lines), (code) => emitter.emit('exit', code), emitter).listen()
    emitter.emit('SIGINT', 'SIGINT')
    expect(await ended).toEqual([130])
    expect(lines.at(-1)).toBe('tutti: interrupted\n')
  })

  it('installs no handlers before listen or after close', async () => {
    const emitter = new EventEmitter()
    const interrupts = watchInterrupts(outputTo([]), () => {}, emitter)
    expect(emitter.eventNames()).toEqual([])
    interrupts.listen()
    interrupts.listen()
    expect(emitter.listenerCount('SIGINT')).toBe(1)
    await interrupts.close()
    await interrupts.close()
    expect(emitter.eventNames()).toEqual([])
  })

  it('stops a pass that blocks the thread', async () => {
    using interrupts = watchInterrupts(outputTo([]), () => {}).listen()
    const afterSplit = splitCounter('sums', 3)
    afterSplit()
    process.kill(process.pid, 'SIGINT')
    expect(afterSplit).toThrow('interrupted')
    await interrupts.close()
    expect(interrupts.signal.aborted).toBe(true)
  })

  it('lets a pass continue after a second SIGTERM if there is something to save', async () => {
    using interrupts = watchInterrupts(outputTo([]), () => {}).listen('a checkpoint')
    const afterSplit = splitCounter('sums', 4)
    afterSplit()
    for (const signal of ['SIGTERM', 'SIGTERM']) process.kill(process.pid, signal)
    expect(afterSplit).not.toThrow()
    process.kill(process.pid, 'SIGINT')
    expect(afterSplit).toThrow('interrupted')
    await interrupts.close()
  })

  it('handles a signal that arrived while the thread was busy', async () => {
    const lines: string[] = []
    using interrupts = watchInterrupts(outputTo(lines), () => {}).listen()
    process.kill(process.pid, 'SIGINT')
    interrupts.listen()
    await interrupts.close()
    expect(interrupts.signal.aborted).toBe(true)
    expect(lines).toHaveLength(1)
  })
})
