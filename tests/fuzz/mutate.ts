/** Seeded damage. Besides random bytes, it writes what parsers tend to trust: sizes, counts, long runs and deep nesting. */
import type { Rng } from '../../src/base/rng.ts'
import { type Change, varint } from './writers.ts'

const sizes = [0, 1, 127, 255, 65_535, 2 ** 24, 2 ** 28, 2 ** 31 - 2, 2 ** 31, 2 ** 32 - 2, 2 ** 32 - 1]
const values = [...sizes, -1, 0.5, '1e999', '9'.repeat(20), 'null', 'true', '[]', '{}', '""', '"__proto__"', 'constructor', 'ZZZZZZZ1']
const tokens = [...'"\'\\,;\t \n\r\0\xFF[]{}()<>&%$-.:019aA', '{"a":', '<c>', '\xEF\xBB\xBF', '\x1B[31m']

export const pick = <Item>(random: Rng, items: readonly Item[]): Item => items[random.integer(items.length)]!

function mutateOnce(text: string, random: Rng): string {
  const at = random.integer(text.length + 1)
  const splice = (length: number, added: string, start = at): string => text.slice(0, start) + added + text.slice(start + length)
  const overwrite = (bytes: Buffer): string => splice(bytes.length, bytes.toString('latin1'))
  const replaceMatch = (pattern: RegExp): string => {
    const found = [...text.slice(0, 2 ** 14).matchAll(pattern)]
    if (found.length === 0) return text
    const match = pick(random, found)
    return splice(match[0].length, String(pick(random, values)), match.index)
  }
  const mutations = [
    () => overwrite(Buffer.of(text.charCodeAt(at) ^ (1 << random.integer(8)))),
    () => overwrite(Buffer.of(random.integer(256))),
    () => overwrite(Buffer.from(Uint32Array.of(pick(random, sizes)).buffer)),
    () => overwrite(varint(pick(random, sizes))),
    () => splice(1, varint(pick(random, sizes)).toString('latin1')),
    () => splice(pick(random, [1, 2, 16, text.length]), ''),
    () => splice(0, pick(random, tokens).repeat(pick(random, [1, 1, 1, 2, 200_000]))),
    () => splice(0, text.slice(at, at + 1 + random.integer(20)).repeat(pick(random, [1, 1, 1, 10_000]))),
    () => replaceMatch(/\d+/g),
    () => replaceMatch(/"\w*"|'[\w<|]*'|\w+|\[[\d,]*\]/g),
  ]
  return pick(random, mutations)()
}

/** Writes a file with one to three mutations, in the whole file or in one of the parts that `write` passes to its `change`. */
export function mutated(write: (change: Change) => Uint8Array, random: Rng): Buffer {
  const writeWith = (change: Change): Buffer => change(Buffer.from(write(change)))
  let parts = 0
  writeWith((bytes) => {
    parts++
    return bytes
  })
  let untilChosen = random.integer(parts)
  return writeWith((bytes) => {
    if (untilChosen-- !== 0) return bytes
    let text = bytes.toString('latin1')
    for (let left = pick(random, [1, 1, 2, 3]); left > 0; left--) text = mutateOnce(text, random)
    return Buffer.from(text, 'latin1')
  })
}
