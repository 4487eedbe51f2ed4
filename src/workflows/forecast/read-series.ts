import { pick } from '../../engine/records/pick.ts'
import type { Dataset } from '../../data/dataset.ts'
import type { ForecastOptions } from './forecast-options.ts'
import type { Reporter } from '../caller.ts'
import type { TableSettings } from '../read/reading-settings.ts'
import { columnPlaces } from '../../data/preprocessing/column-places.ts'
import { findReader } from '../../data/readers/find-reader.ts'
import { headerOf } from '../predict/kept-columns.ts'
import { noteAssumptions, pathOfTable, readUserFile } from '../read/load-data.ts'
import { onlyInFolders } from '../../data/readers/folder-columns.ts'
import { rulesOfFit } from '../fit/fit-state.ts'

/** Reads the columns of `--by`, and times in the names of folders, as exact text. */
export async function readSeries(source: string, given: TableSettings, options: ForecastOptions, output: Reporter): Promise<Dataset> {
  const { by = [], time } = options
  const { query: _, ...settings } = { ...given, rowRules: rulesOfFit(options.resume) }
  const path = await pathOfTable(source, given, output)
  const needsHeader = by.length > 0 || onlyInFolders(path, [], time.split(',')).length > 0
  // If the header cannot be read, the reader below says why.
  const header = needsHeader ? await headerOf(path, pick(settings, 'sheet', 'headerRow', 'encoding')).catch(() => []) : []
  const keys = columnPlaces(
    header,
    [by].flat().map((name) => ({ name })),
  ).flatMap((place) => header[place]?.name ?? [])
  const stored = header.map(({ name }) => name)
  keys.push(...onlyInFolders(path, stored, [by, time.split(',')].flat()))
  const inUtc = 'zones' in (await findReader(path)).options && ({ zones: 'utc' } as const)
  const table = await readUserFile(
    path,
    { dtype: 'float64', ...settings, ...inUtc, ...(keys.length > 0 && { keys }), task: 'values' },
    output,
  )
  // The fit says itself how it reads numbers as times, and its dates do not become numbers.
  const assumed =
    table.assumed?.filter(
      ({ text }) => !(text.includes(`(${time})`) && /stay numbers|has dates: they are read as days since 1970-01-01$/.test(text)),
    ) ?? []
  await noteAssumptions({ ...table, assumed }, 'values', output)
  return table
}
