import { describe, expect, it } from 'vitest'
import { PeerLostError, type TuttiError } from '../../base/errors.ts'
import { moved, type Parker, Progress, type Steps, timeoutError } from './progress.ts'

/** A parker that calls `onSleep` instead of sleeping. */
function parker(onSleep: () => void = () => {}): Parker & { sleeps: number } {
  const self = {
    sleeps: 0,
    pollsAgain: (polls: number) => polls < 2,
    ticket: () => 0,
    watch: () => false,
    sleep: () => {
      self.sleeps++
      onSleep()
    },
    check: () => {},
    begin: () => {},
    end: () => {},
    timedOut: (subject: { label: string }, ms: number): TuttiError => timeoutError(subject, ms, [4]),
  }
  return self
}

function* until(test: () => boolean): Steps {
  while (!test()) yield undefined
}

describe('progress', () => {
  it('a rank that does its part and ends between two polls is not lost, but one that only ends is', () => {
    const lostError = new PeerLostError('rank 1 ended too early', { ranks: [1] })
    const waitFor = (doesItsPart: boolean): void => {
      let isDone = false
      const lost = (): TuttiError => {
        isDone = doesItsPart
        return lostError
      }
      const send = until(() => isDone)
      new Progress({ ...parker(), lost }, 1000).spawn(send, { label: 'send' }).wait()
    }
    expect(() => waitFor(true)).not.toThrow()
    expect(() => waitFor(false)).toThrow(lostError)
  })

  it('waiting for one task advances the others', () => {
    let a = 0
    const progress = new Progress(parker(), 1000)
    const first = progress.spawn(
      until(() => ++a > 50),
      { label: 'first' },
    )
    const second = progress.spawn(
      until(() => a > 40),
      { label: 'second' },
    )
    second.wait()
    expect(a).toBeGreaterThan(40)
    first.wait()
    expect(progress.active).toBe(0)
  })

  it('does not sleep if a later task has unblocked an earlier one', () => {
    const thread = parker()
    const progress = new Progress(thread, 1000)
    let ready = false
    const inner = until(() => ready)
    const outer = progress.spawn(
      until(() => ready),
      { label: 'outer' },
    )
    progress.spawn(
      (function* (): Steps {
        yield undefined
        ready = true
        yield moved
        yield* inner
      })(),
      { label: 'inner' },
    )
    outer.wait()
    expect(thread.sleeps).toBe(0)
  })

  it('rethrows the error of a task in wait and in test, and lets generators clean up', () => {
    const progress = new Progress(parker(), 1000)
    let cleaned = false
    const failing = progress.spawn(
      (function* (): Steps {
        yield undefined
        throw new Error('broken')
      })(),
      { label: 'failing' },
    )
    const outer = progress.spawn(
      (function* (): Steps {
        try {
          yield failing
        } finally {
          cleaned = true
        }
      })(),
      { label: 'outer' },
    )
    expect(() => outer.wait()).toThrow('broken')
    expect(() => failing.test()).toThrow('broken')
    expect(cleaned).toBe(true)
  })

  it('ends a wait that takes too long', () => {
    const progress = new Progress(parker(), 0)
    const task = progress.spawn(
      until(() => false),
      { label: 'barrier #3' },
    )
    expect(() => task.wait({ timeoutMs: 0 })).toThrow(
      expect.objectContaining({ code: 'COLLECTIVE_TIMEOUT', details: expect.objectContaining({ ranks: [4] }) }),
    )
  })

  it('does not count the time in which the process was stopped', () => {
    let ended = false
    const progress = new Progress(
      parker(() => {
        // The clock jumps, as after Ctrl-Z and fg.
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1300)
        ended = true
      }),
      1200,
    )
    const task = progress.spawn(
      until(() => ended),
      { label: 'barrier #3' },
    )
    expect(() => task.wait()).not.toThrow()
  })

  it('ends a wait whose signal was aborted', () => {
    const stop = new AbortController()
    const progress = new Progress(
      parker(() => stop.abort()),
      1000,
    )
    const task = progress.spawn(
      until(() => false),
      { label: 'pull' },
    )
    expect(() => task.wait({ signal: stop.signal })).toThrow(
      expect.objectContaining({ code: 'ABORT', message: expect.stringContaining('pull') }),
    )
  })

  it('settle finishes collectives before a native call, but not a plain receive', () => {
    let steps = 0
    const progress = new Progress(parker(), 1000)
    progress.spawn(
      until(() => ++steps > 20),
      { label: 'schedule', collective: true },
    )
    progress.spawn(
      until(() => false),
      { label: 'recv' },
    )
    progress.settle()
    expect(steps).toBeGreaterThan(20)
    expect(progress.active).toBe(1)
  })
})
