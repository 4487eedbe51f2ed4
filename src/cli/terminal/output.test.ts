import { describe, expect, it } from 'vitest'
import { Output } from './output.ts'

function printedBy(print: (output: Output) => void, isTTY: boolean): string {
  const lines: string[] = []
  const sink = { write: (text: string) => lines.push(text), isTTY }
  print(new Output(sink, sink, false))
  return lines.join('')
}

describe('Output', () => {
  const name = 'red\x1b[31m\x07\nnext'

  it('replaces control characters from files with spaces', () => {
    expect(printedBy((output) => output.note(name), false)).toBe('red [31m \nnext\n')
    expect(printedBy((output) => output.result({}, () => name), false)).toBe('red [31m \nnext\n')
    expect(printedBy((output) => output.print(name), true)).toBe('red [31m \nnext\n')
  })

  it('leaves printed lines as they are for files and other programs', () => {
    expect(printedBy((output) => output.print(name), false)).toBe(`${name}\n`)
  })
})
