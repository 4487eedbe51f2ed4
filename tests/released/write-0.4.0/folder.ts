/** The folder that the scripts beside this file write to. See ../README.md for how to run them. */
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { fileURLToPath } from 'node:url'

export const folder = fileURLToPath(new URL('../0.4.0/', import.meta.url))
mkdirSync(folder, { recursive: true })
process.chdir(folder)

export const writeLines = (name: string, lines: readonly string[]): void => writeFileSync(name, `${lines.join('\n')}\n`)

/** Writes one line for each answer. */
export function writeAnswers(name: string, answers: Readonly<Record<string, unknown>>): void {
  const lines = Object.entries(answers).map(([key, answer]) => `${JSON.stringify(key)}: ${JSON.stringify(answer)}`)
  writeLines(name, ['{', lines.join(',\n'), '}'])
}

/** Removes absolute paths and the name of the host, and the reports and pictures, which tutti never reads. */
export function tidy(): void {
  for (const file of readdirSync('.', { recursive: true, encoding: 'utf8' })) {
    if (/\.(html|svg)$/.test(file)) rmSync(file)
    else if (/\.jsonl?$/.test(file))
      writeFileSync(file, readFileSync(file, 'utf8').replaceAll(folder, '').replaceAll(`"${hostname()}"`, '"localhost"'))
  }
}
