import { expect, it } from 'vitest'
import { splitCounter } from '../../data/splits/progress.ts'
import { Output } from './output.ts'
import { showStages } from './show-stages.ts'

/** The text for a pass that never yields to the event loop. @param silentMs - The time since the last note */
function shown(isTTY: boolean, silentMs: number, isJson = false): string {
  let text = ''
  const sink = { isTTY, write: (more: string) => (text += more) }
  const output = Object.assign(new Output(sink, sink, isJson), { notedMs: -silentMs })
  using clock = showStages({ output }, () => 0)
  clock.enter('score')
  const count = splitCounter('scoreSplit', 2)
  count()
  count()
  return text
}

it('shows a bar for a pass on a terminal', () => {
  expect(shown(true, 0)).toMatch(/score: predicting the rows ░+ 0 % · 0\/2 splits/)
})

it('prints a line into a pipe only after a silence, and never with --json', () => {
  expect(shown(false, 3000)).toMatch(/^score: predicting the rows, .* since the start\n$/)
  expect([shown(false, 100), shown(false, 3000, true)]).toEqual(['', ''])
})
