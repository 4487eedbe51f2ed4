/** The package has all that a released manual shows, and exports little else. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command } from 'commander'
import * as tutti from 'tutti'
import * as forSystems from 'tutti/systems'
import { expect, it } from 'vitest'
import { createProgram } from '../../dist/cli/program.js'
import * as shown from './shown.ts'

/** Lines of the list that are gone on purpose. The changelog has the upgrade step of each. */
const removed = ['tutti bench --device']

const entries = { tutti, 'tutti/systems': forSystems }

/** The keys of an entry or of a namespace in it, such as `tutti.data`. */
function valuesAt(path: string): string[] {
  const [entry, namespace] = path.split('.')
  const module: Readonly<Record<string, unknown>> = entries[entry as keyof typeof entries]
  return Object.keys(namespace === undefined ? module : (module[namespace] ?? {}))
}

function flagsOf(command: Command, path: string): string[] {
  const own = command.options.flatMap(({ short, long }) => [short, long]).map((flag) => `${path} ${flag}`)
  return [path, ...own, ...command.commands.flatMap((each) => flagsOf(each, `${path} ${each.name()}`))]
}

/** One line for each place, and one for each of its names. */
function linesOf(places: Readonly<Record<string, string>>): string[] {
  return Object.entries(places).flatMap(([place, names]) => [place, ...(names.match(/\S+/g) ?? []).map((name) => `${place} ${name}`)])
}

it('has every shown value, command, flag, system, option and workload', () => {
  const present = new Set([
    ...Object.keys(shown.values).flatMap((path) => [path, ...valuesAt(path).map((name) => `${path} ${name}`)]),
    ...flagsOf(createProgram({ output: { stdout: { write: () => true } } } as never), 'tutti'),
    ...Object.values(tutti.systems).flatMap(({ id, options }) => [id, ...Object.keys(options).map((name) => `${id} ${name}`)]),
    ...Object.values(tutti.workloads).map(({ id }) => id),
  ])
  const listed = [...[shown.values, shown.flags, shown.systemOptions].flatMap(linesOf), ...shown.workloadIds.trim().split(/\s+/)]
  expect(listed.filter((line) => !present.has(line))).toEqual(removed)
})

it('exports another value only if a page or an example teaches it', () => {
  const root = join(import.meta.dirname, '../..')
  const pages = globSync(['README.md', '{docs,examples}/**/*.{md,ts}'], { cwd: root })
  const words = new Set(pages.flatMap((page) => readFileSync(join(root, page), 'utf8').split(/\W+/)))
  const listed = new Set(linesOf(shown.values))
  const untaught = Object.keys(shown.values).flatMap((path) =>
    valuesAt(path)
      .filter((name) => !words.has(name))
      .map((name) => `${path} ${name}`),
  )
  expect(untaught.filter((line) => !listed.has(line))).toEqual([])
})
