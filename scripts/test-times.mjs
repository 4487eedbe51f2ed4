// Records the time of each test file in .build/times-SET.tsv.
import { appendFileSync } from 'node:fs'
import { at } from './project.mjs'

export const timesFile = (set) => at(`.build/times-${set}.tsv`)

/** `seconds` includes `loadingSeconds`. */
export function recordTime(set, name, seconds, loadingSeconds = 0) {
  appendFileSync(timesFile(set), `${seconds.toFixed(2)}\t${loadingSeconds.toFixed(2)}\t${name}\n`)
}
