import { listDatasets } from '../../files/dataset-list.ts'
import { type Check, missing, ok } from './check.ts'

/** Reports which real datasets are installed. The status depends on MNIST, because the examples use it. */
export async function dataCheck(): Promise<Check> {
  const name = 'data sets'
  const listed = await listDatasets()
  const found = listed.filter((row) => row.place === 'found' && row.folder !== undefined)
  const absent = listed.filter((row) => row.place === 'to fetch' || row.place === 'missing').map((row) => row.id)
  const folders = new Set(found.map((row) => row.folder)).size
  const more = found.length > 1 ? `, and ${found.length - 1} more in ${folders} folders` : ''
  const detail = found[0] ? `${found[0].id} in ${found[0].folder}${more}` : 'none'
  if (found.some((row) => row.id === 'mnist')) return ok(name, detail)
  const mend = 'tutti data fetch mnist, or set TUTTI_DATA to a folder with mnist/ in it'
  return missing(name, `${detail}; not here: ${absent.join(', ')}; examples fall back on generated data`, mend)
}
