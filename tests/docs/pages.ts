/** Parses the pages of the manual: code blocks with their hidden notes, command lines and quoted errors. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

export const root = fileURLToPath(new URL('../..', import.meta.url))

export interface Page {
  readonly path: string
  readonly text: string
}

export interface Block {
  readonly language: string
  readonly code: string
  /** The text of the HTML comment right before the block, which readers do not see. */
  readonly note: string
  /** Line of the page on which the block begins. */
  readonly line: number
}

export const pages: readonly Page[] = ['README.md', 'CONTRIBUTING.md', 'CHANGELOG.md', ...pagesBelow('docs')].map((path) => ({
  path,
  text: readFileSync(join(root, path), 'utf8'),
}))

export function pagesBelow(folder: string): string[] {
  return readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => join(folder, name))
    .sort()
}

export function blocksOf({ text }: Page): Block[] {
  const found = text.matchAll(/(?:<!--((?:(?!-->)[\s\S])*)-->\s*)?^```(\w*)\n([\s\S]*?)^```$/gm)
  return Array.from(found, ({ 1: note = '', 2: language = '', 3: code = '', index }) => ({
    ...{ language, code, note: note.trim() },
    line: text.slice(0, text.indexOf('```', index)).split('\n').length,
  }))
}

/** Command lines of shell blocks: continued lines joined, comments and prompts cut off. */
export function commandsIn(page: Page): string[] {
  return blocksOf(page)
    .filter(({ language }) => ['sh', 'console'].includes(language))
    .flatMap(({ code }) => commandLines(code))
}

export function commandLines(code: string): string[] {
  return code
    .replaceAll(/ *\\\n */g, ' ')
    .split('\n')
    .map((line) =>
      line
        .replace(/^\$ /, '')
        .replace(/\s+#.*$/, '')
        .trim(),
    )
    .filter((line) => line !== '' && !line.startsWith('#'))
}

/** An error that a page quotes, with the code or the command that leads to it, from the hidden note before the quote. */
export interface QuotedError {
  readonly text: string
  readonly from: string
}

export function quotedErrorsOf({ text }: Page): QuotedError[] {
  const quotes = text.matchAll(/(?:<!-- from\n((?:(?!-->)[\s\S])*)-->\n)?^> `((?:.|\n> )+?)`$/gm)
  return Array.from(quotes, ([, from = '', quote = '']) => ({ text: quote.replaceAll(/\s*\n> /g, ' '), from: from.trim() }))
}
