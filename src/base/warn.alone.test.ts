import { beforeEach, expect, it, vi } from 'vitest'
import { warn, warningScope, warnOnce } from './warn.ts'

const emit = vi.spyOn(process, 'emitWarning').mockReturnValue(undefined)
const said = () => emit.mock.calls.map(([text]) => text)
beforeEach(() => void emit.mockClear())

it('each owner says a text once', () => {
  for (const owner of [{}, {}]) for (const text of ['a', 'b', 'a']) warnOnce(owner, text)
  expect(said()).toEqual(['a', 'b', 'a', 'b'])
})

it('a text is not repeated until the last scope has ended', () => {
  const [first, second] = [warningScope(), warningScope()]
  warn('a')
  first[Symbol.dispose]()
  warn('a')
  warnOnce({}, 'a')
  second[Symbol.dispose]()
  expect(said()).toEqual(['a'])
  using _ = warningScope()
  warn('a')
  expect(said()).toEqual(['a', 'a'])
})

it('an owner remembers only its last 1,000 texts', () => {
  const owner = {}
  for (let at = 0; at <= 1000; at++) warnOnce(owner, `${at}`)
  emit.mockClear()
  for (const text of ['1000', '1', '0']) warnOnce(owner, text)
  expect(said()).toEqual(['0'])
})
