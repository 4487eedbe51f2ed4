/** The folder that the scripts beside this file write to. See ../README.md for how to run them. */
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { resolve } from 'node:path'

export const folder = `${resolve(import.meta.dirname, '../0.5.0')}/`
mkdirSync(folder, { recursive: true })
process.chdir(folder)

export const writeLines = (name: string, lines: readonly string[]): void => writeFileSync(name, `${lines.join('\n')}\n`)

/** Writes one line for each answer. */
export function writeAnswers(name: string, answers: Readonly<Record<string, unknown>>): void {
  const lines = Object.entries(answers).map(([key, answer]) => `${JSON.stringify(key)}: ${JSON.stringify(answer)}`)
  writeLines(name, ['{', lines.join(',\n'), '}'])
}

/** Makes paths relative, removes the name of the host, and deletes the reports and pictures, which tutti never reads. */
export function tidy(): void {
  for (const file of globSync(['**/*.{html,svg}', '**/events.out.*', 'runs'])) rmSync(file, { recursive: true, force: true })
  for (const file of globSync('**/*.{json,jsonl}', { exclude: ['**/latest.json'] })) {
    const text = readFileSync(file, 'utf8').replaceAll(folder, '').replaceAll(resolve('..'), '..').replaceAll(resolve('../..'), '../..')
    writeFileSync(file, text.replaceAll(`"${hostname()}"`, '"localhost"'))
  }
}
