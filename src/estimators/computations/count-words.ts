import { signalOf, throwIfAborted } from '../../base/abort.ts'
import { fromText } from '../../data/convert/from-text.ts'
import { DataError } from '../../base/errors.ts'
import { wordCountsFrom } from '../../systems/shared/word-counts.ts'
import { shown } from '../../base/option-checks.ts'
import { anySteps } from '../../engine/records/record.ts'
import { runFit } from '../../run/fit.ts'
import { workersOf } from '../../run/launch/spread.ts'
import type { RunOptions, SpreadOptions } from '../../run/options/spec.ts'

/**
 * Counts the words of a text with the system `fab-mapreduce`. A word is a run of letters and digits, in lower case.
 * @param text - A string, or its bytes in UTF-8
 * @returns the count of each word, with the most frequent first
 * @throws The reason of an aborted `signal`
 */
export async function countWords(
  text: string | Uint8Array,
  how: Omit<SpreadOptions, 'system'> & RunOptions = {},
): Promise<Map<string, number>> {
  throwIfAborted(signalOf('countWords', how), 'countWords: the call')
  const bytes = typeof text === 'string' ? new TextEncoder().encode(text) : text
  if (!(bytes instanceof Uint8Array)) throw new DataError(`countWords: invalid text — expected a string or bytes, got ${shown(text)}`)
  const run = await runFit({ ...how, system: 'fab-mapreduce', data: fromText(bytes, 'text', workersOf(how)), maxSteps: anySteps }, how)
  if (run.summary.status !== 'done') throwIfAborted(how.signal)
  return wordCountsFrom(run.state)
}
