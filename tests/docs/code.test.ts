/**
 * Runs every TypeScript example of the manual. reader.ts defines the names that examples take from the surrounding text. A hidden note
 * before the block provides anything else:
 *
 *   <!-- given
 *   const rows = …                       // runs first; the example replaces a line `// example`, or follows
 *   //! { epochs: 2 } -> { steps: 2 }    // less work for the test
 *   -->
 *
 * The test replaces `…` in an example with the properties of `given`, or removes it.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { data } from '../../dist/index.js'
import { systems } from '../../dist/systems/index.js'
import { slow } from '../slow.ts'
import { type Block, blocksOf, pages } from './pages.ts'
import { giveNames } from './reader.ts'
import { enterSandbox, withTinyModels } from './sandbox.ts'

let folder: string
beforeAll(async () => {
  folder = await enterSandbox('manual-code')
  await giveNames()
})

const examples = pages
  .flatMap((page) => blocksOf(page).map((block) => ({ ...block, name: `${page.path}:${block.line}` })))
  // tests/examples runs the files whose code a page shows.
  .filter(({ language, note }) => language === 'ts' && !note.startsWith('code of '))

/** The example as a module. */
function moduleOf({ code, note }: Block): string {
  const given = note.replace(/^given\n?/, '')
  let text = code
  for (const [, from = '', to = ''] of given.matchAll(/^\/\/! (.*) -> (.*)$/gm)) {
    expect(text, 'the note replaces something that the example does not have').toContain(from)
    text = text.replaceAll(from, to)
  }
  text = text
    .replaceAll('{ …', '{ ...given')
    .replaceAll(/^( *)…,$/gm, '$1...given,')
    .replaceAll(', … }', ', ...given }')
    .replaceAll(', …]', ']')
    .replaceAll(/^ *…$/gm, '')
  const before = given.replaceAll(/^\/\/! .*$/gm, '')
  return before.includes('// example') ? before.replace('// example', () => text) : `${before}\n${text}`
}

const listed = [
  ...new Set(examples.flatMap(({ code }) => Array.from(code.matchAll(/data\.load\('([\w-]+)'/g), ([, id]) => id as data.DatasetId))),
]
const missing = (await Promise.all(listed.map(async (id) => ({ id, ...(await data.whereIs(id)) })))).filter(({ found }) => !found)

describe('code of the manual', () => {
  const runs = async (block: (typeof examples)[number]): Promise<void> => {
    // Without its files a listed dataset would be downloaded: no test depends on the internet.
    if (missing.some(({ id }) => block.code.includes(`data.load('${id}'`))) return
    const file = join(folder, `${block.name.replaceAll(/[/:]/g, '-')}.ts`)
    writeFileSync(file, `${withTinyModels(moduleOf(block))}\nexport {}\n`)
    await import(file)
  }
  const isHowTo = ({ name }: { readonly name: string }): boolean => name.startsWith('docs/how-to/')
  it.each(examples.filter((block) => !isHowTo(block)))('$name runs', runs)
  it.each(examples.filter(isHowTo))('$name runs', slow, runs)
})

describe('the call on the page of each system', () => {
  it.each(Object.keys(systems))('%s', async (id) => {
    const text = pages.find(({ path }) => path === join('docs/systems', `${id}.md`))?.text ?? ''
    const [, name, options] = /^In code: `(train|fit)\((.*)\)`/m.exec(text) ?? []
    const file = join(folder, `call-${id}.ts`)
    const what = options?.replace('…', '...given').replace(', data,', ', data: digits,')
    // The signal aborts the call as soon as its options have been checked.
    writeFileSync(
      file,
      `const stop = new AbortController()\nqueueMicrotask(() => stop.abort())\nawait ${name}(${what}, { signal: stop.signal })\n`,
    )
    const ended = await import(file).then(
      () => 'stopped',
      (error: Error) => error.message,
    )
    // Some systems reject these rows or this network, which does not make the call on the page wrong.
    expect(ended).not.toMatch(/not defined|is not a function|expected train\(|expected a classical system|no option/)
  })
})
