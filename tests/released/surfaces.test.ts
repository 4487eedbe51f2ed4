/** The package still has everything that each release had. scripts/list-surface.mjs wrote the files in `surfaces/`. Never change them. */
import { readdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { beforeAll, expect, it } from 'vitest'
import { listSurface, type Surface } from '../../scripts/list-surface.mjs'

const folder = fileURLToPath(new URL('./surfaces/', import.meta.url))

/** One line for each place, and one for each of its names. */
const linesOf = (surface: Surface): string[] =>
  Object.entries(surface).flatMap(([section, places]) =>
    Object.entries(places).flatMap(([place, names]) => ['', ...names.split(' ')].map((name) => `${section}: ${place} ${name}`)),
  )

let present: ReadonlySet<string>
beforeAll(async () => {
  present = new Set(linesOf(await listSurface(fileURLToPath(new URL('../..', import.meta.url)))))
})

it.each(readdirSync(folder))('nothing of %s is missing', (file) => {
  const released = linesOf(JSON.parse(readFileSync(folder + file, 'utf8')) as Surface)
  expect(released.filter((line) => !present.has(line))).toEqual([])
})

it('every value that is new since the last release is taught by a page or an example', () => {
  const released = new Set(readdirSync(folder).flatMap((file) => linesOf(JSON.parse(readFileSync(folder + file, 'utf8')) as Surface)))
  const root = new URL('../../', import.meta.url)
  const pages = ['docs', 'examples'].flatMap((name) =>
    readdirSync(new URL(name, root), { recursive: true, encoding: 'utf8' }).map((file) => `${name}/${file}`),
  )
  const texts = ['README.md', ...pages.filter((file) => /\.(md|ts)$/.test(file))].map((file) => readFileSync(new URL(file, root), 'utf8'))
  // An id such as lstm/demand counts as a word, too.
  const words = new Set([/\W+/, /[^\w/-]+/].flatMap((gap) => texts.join(' ').split(gap)))
  const added = [...present].filter((line) => line.startsWith('values: ') && !released.has(line))
  expect(added.filter((line) => !words.has(line.split(' ').at(-1)!))).toEqual([])
})
