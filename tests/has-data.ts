import type { data } from '../dist/index.js'
import { whereIs } from '../dist/data/registry/load.js'

/** Whether the files of a dataset are on this machine. Tests never download them, so skip the test if they are not. */
export async function hasData(id: data.DatasetId): Promise<boolean> {
  const { found } = await whereIs(id)
  if (!found) process.stderr.write(`skipped: tests that need the dataset ${id} (run tutti data fetch ${id}, or set TUTTI_DATA)\n`)
  return found
}
