/** Reproduces every error that the manual quotes. The hidden note before the quote has the code or the command that causes it. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { tutti } from '../cli/run-command.ts'
import { pages, quotedErrorsOf } from './pages.ts'
import { giveNames } from './reader.ts'
import { enterSandbox } from './sandbox.ts'

let folder: string
beforeAll(async () => {
  folder = await enterSandbox('manual-errors')
  await giveNames()
})

const quoted = pages.flatMap((page) => quotedErrorsOf(page).map((error, i) => ({ ...error, name: `${page.path}, error ${i + 1}` })))

/** Numbers may differ between runs, and `…` matches any text. */
const patternOf = (text: string): RegExp =>
  new RegExp(
    `^${text
      .replaceAll(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`)
      .replaceAll(/\d[\d.,]*/g, String.raw`\d[\d.,]*`)
      .replaceAll('…', '.*')}$`,
  )

async function messageFrom(from: string, name: string): Promise<string> {
  if (from.startsWith('tutti ')) return (await tutti(...from.split(/\s+/).slice(1))).stderr.replace(/^tutti: /, '').trimEnd()
  const file = join(folder, `${name.replaceAll(/\W+/g, '-')}.ts`)
  writeFileSync(file, `${from}\nexport {}\n`)
  return import(file).then(
    () => 'no error',
    (error: Error) => error.message,
  )
}

describe('errors that the manual quotes', () => {
  it('are found', () => expect(quoted.length).toBeGreaterThan(10))

  it.for(quoted)('$name: $text', async ({ text, from, name }, { skip }) => {
    skip(from.startsWith('// as root') && process.getuid?.() !== 0, 'needs root')
    expect(from, 'the quote needs a note <!-- from … --> that leads to the error').not.toBe('')
    const message = await messageFrom(from, name)
    expect(patternOf(text).test(message) ? text : message).toBe(text)
  })
})
