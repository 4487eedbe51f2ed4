import { existsSync } from 'node:fs'
import { ConfigError, TuttiError } from '../../../base/errors.ts'
import { withoutWarnings } from '../../../base/warn.ts'
import { isAddress } from '../../../base/text/address.ts'
import { readUserFile } from '../../../workflows/read/load-data.ts'
import type { RunSettings } from '../../options/run-options.ts'
import type { Output } from '../../terminal/output.ts'
import { datasetIds } from '../../../data/registry/registry.ts'

/** Reads the first rows of a local table, so that a wrong file or column is reported before the job has waited in the queue. */
export async function checkTable(settings: RunSettings, output: Output): Promise<void> {
  const { data } = settings
  if (data === undefined || isAddress(data) || datasetIds.some((id) => id === data)) return
  try {
    await withoutWarnings(async () => {
      await readUserFile(data, { ...settings, rows: 1000 }, output)
    })
  } catch (error) {
    // Faults of the values may be due to the few rows.
    const isMissing = !existsSync(data) && !/[*?[{]/.test(data)
    if (isMissing || error instanceof ConfigError || !(error instanceof TuttiError)) throw error
  }
}
