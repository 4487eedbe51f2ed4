#!/usr/bin/env node
// Records the time of each test file in .build/times-SET.tsv. As a command, it prints the time of each part of CI beside its budget.
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { at } from './project.mjs'

/** A file belongs to the first part that matches. The budgets are seconds on an AMD EPYC, and add up to 26 minutes on two cores. */
const parts = [
  { title: 'npm test', set: 'quick', names: /./, budget: 570 },
  { title: 'contracts/systems', set: 'slow', names: /^tests\/contracts\/systems/, budget: 350 },
  { title: 'docs/commands, suite/smoke', set: 'slow', names: /^tests\/(docs\/commands|suite\/)/, budget: 200 },
  {
    title: 'hosts, servers, hub, installations',
    set: 'slow',
    names: /^set-up$|^tests\/(hosts|ssh|connections|sites|pretrained|pack|setup)/,
    budget: 750,
  },
  { title: 'other slow tests', set: 'slow', names: /./, budget: 1250 },
]

export const timesFile = (set) => at(`.build/times-${set}.tsv`)

/** `seconds` includes `loadingSeconds`. */
export function recordTime(set, name, seconds, loadingSeconds = 0) {
  appendFileSync(timesFile(set), `${seconds.toFixed(2)}\t${loadingSeconds.toFixed(2)}\t${name}\n`)
}

function readTimes(set) {
  const lines = existsSync(timesFile(set)) ? readFileSync(timesFile(set), 'utf8').split('\n').filter(Boolean) : []
  return lines.map((line) => {
    const [seconds, loadingSeconds, name] = line.split('\t')
    const part = parts.find((each) => each.set === set && each.names.test(name))
    return { part, seconds: Number(seconds), loadingSeconds: Number(loadingSeconds) }
  })
}

function printParts() {
  const times = ['quick', 'slow'].flatMap(readTimes)
  const printRow = (title, ...cells) => console.log(title.padEnd(36) + cells.map((cell) => String(cell).padStart(9)).join(''))
  printRow('Seconds, summed over the files', 'loading', 'total', 'budget')
  for (const part of parts) {
    const own = times.filter((time) => time.part === part)
    const sum = (field) => Math.round(own.reduce((total, time) => total + time[field], 0))
    if (own.length === 0) printRow(part.title, '', 'not run', part.budget)
    else printRow(part.title, sum('loadingSeconds'), sum('seconds'), part.budget)
  }
  console.log('The budgets are for an AMD EPYC. A slower part is no failure.')
}

if (process.argv[1] === fileURLToPath(import.meta.url)) printParts()
