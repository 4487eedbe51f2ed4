import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError } from '../../errors.ts'
import { readSummary } from '../../records/run-folder.ts'
import { fitStateFile } from './fit-state.ts'

/** What `tutti run` was asked for, beside the record: only such a run can go on. */
export const settingsFile = 'command.json'

/**
 * That a run may write its record into a folder that was named.
 * @throws {ConfigError} where another run has left its record, whether it has ended or not
 */
export function requireFreeRunFolder(dir: string): void {
  if (!existsSync(join(dir, 'config.json'))) return
  const { status, steps } = readSummary(dir) ?? {}
  // It failed before it had learned anything.
  if (status === 'failed' && steps === 0) return
  const what = status === 'done' ? 'a finished run' : 'a run that has not ended'
  const canGoOn = status !== 'done' && existsSync(join(dir, settingsFile)) && existsSync(join(dir, 'checkpoint', 'latest.json'))
  const goOn = canGoOn ? `tutti run --resume ${dir}, ` : existsSync(join(dir, fitStateFile)) ? `tutti fit --resume ${dir}, ` : ''
  throw taken(`run: ${dir} is the record of ${what}`, `${goOn}another folder, or --force to write over it`)
}

/** As {@link requireFreeRunFolder}, of a comparison. */
export function requireFreeComparisonFolder(dir: string): void {
  if (existsSync(join(dir, 'results.json')))
    throw taken(`compare: ${dir} holds the report of a comparison`, 'another folder, or --force to write over it')
}

function taken(what: string, mend: string): ConfigError {
  return new ConfigError(`${what} — expected a folder without one (${mend})`)
}
