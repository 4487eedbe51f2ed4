import stringWidth from 'string-width'
import { expect, it } from 'vitest'
import { cutText, shortened, textWidth } from './text-width.ts'

const family = '👨‍👩‍👧'

it.each([
  ['12 µs ± 3 … █░', 14],
  ['東京', 4],
  ['❤️', 2],
  [family, 2],
  ['한국'.normalize('NFD'), 4],
  ['é'.normalize('NFD'), 1],
])('%s takes %i columns', (text, columns) => expect(textWidth(text)).toBe(columns))

it('the shortcut for narrow characters agrees with the package', () => {
  const visible = Array.from({ length: 0x2700 }, (_, code) => String.fromCodePoint(code)).filter((each) => !/\p{C}/u.test(each))
  expect(visible.filter((each) => textWidth(each) !== stringWidth(each))).toEqual([])
})

it('cuts between whole characters, and keeps spaces', () => {
  expect(cutText('ab cd  e', 3)).toEqual(['ab ', 'cd ', ' e'])
  expect(cutText(`東京${family}都`, 5)).toEqual(['東京', `${family}都`])
  expect(cutText('abc', Infinity)).toEqual(['abc'])
})

it('shortens the middle, and leaves accents on their letters', () => {
  expect(shortened('température_de_l_été'.normalize('NFD'), 11).normalize()).toBe('tempé…l_été')
  expect(shortened(`a long name ${family}`, 7)).toBe(`a l… ${family}`)
})
