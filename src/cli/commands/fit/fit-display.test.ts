import { expect, it, onTestFinished, vi } from 'vitest'
import { Output } from '../../terminal/output.ts'
import { FitDisplay } from './fit-display.ts'

it('shows the progress of the second fit of a search, also after a warning about the time limit', async () => {
  vi.useFakeTimers({ toFake: ['performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const lines: string[] = []
  const sink = { write: (text: string) => lines.push(text) > 0 }
  using display = new FitDisplay({ output: new Output(sink, sink, false) } as never, {} as never, {}, {} as never)
  await display.onStage({ name: 'refit', rows: 1000 })
  display.onNote('minutes: late')
  for (const done of [10, 50]) {
    vi.advanceTimersByTime(10_000)
    display.onWork({ done, total: 100 })
  }
  expect(lines.join('')).toMatch(/minutes: late.*fitting the best model on 1,000 rows: 50 %/s)
})
