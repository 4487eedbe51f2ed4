import { dirname } from 'node:path'
import type { RegistryRow } from '../../data/registry/registry.ts'

/** `to fetch`: not installed, but can be downloaded. `missing`: the user must copy it into a data folder. */
export type DatasetPlace = 'generated' | 'found' | 'to fetch' | 'missing'

/** A dataset of the registry, and its location. */
export interface ListedDataset extends Pick<RegistryRow, 'title' | 'task' | 'rows' | 'testRows' | 'licence'> {
  readonly id: string
  readonly place: DatasetPlace
  readonly folder?: string
}

/** All datasets, as `tutti data list --json` prints them. */
export async function listDatasets(): Promise<ListedDataset[]> {
  const { datasetIds, registry } = await import('../../data/registry/registry.ts')
  const { whereIs } = await import('../../data/registry/load.ts')
  return Promise.all(
    datasetIds.map(async (id) => {
      const registered = registry[id]
      const { title, task, rows, testRows, licence } = registered
      const { found, paths } = await whereIs(id)
      const folder = paths[0] === undefined ? undefined : dirname(paths[0])
      const canFetch = registered.kind === 'files' && registered.entry.files.every((file) => file.urls.length > 0)
      const place: DatasetPlace = registered.kind === 'generated' ? 'generated' : found ? 'found' : canFetch ? 'to fetch' : 'missing'
      return { id, title, task, rows, testRows, licence, place, ...(found && folder !== undefined && { folder }) }
    }),
  )
}
