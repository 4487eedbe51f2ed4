import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Gives the record in a folder the first version of the format. Up to 0.3.0, that had no `preparationVersion`, and 0.4.0 wrote 2. */
export function asFirstRecord(dir: string, preparationVersion?: number): void {
  const file = join(dir, 'config.json')
  const { format: _, rowRules: __, recipe: ___, ...config } = JSON.parse(readFileSync(file, 'utf8'))
  writeFileSync(file, JSON.stringify({ ...config, recordVersion: 1, preparationVersion }))
}
