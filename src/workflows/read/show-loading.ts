import { formatBytes, formatCount } from '../../base/text/format.ts'
import type { DataProgress } from '../../data/read-context.ts'
import { watchPasses } from '../../data/splits/progress.ts'
import type { Reporter } from '../caller.ts'

/** Shows the phases of loading a dataset (download, verify, read, generate) on one bar while `load` runs. */
export async function showLoading<T>(
  output: Reporter,
  name: string,
  load: (onProgress: (event: DataProgress) => void) => Promise<T>,
): Promise<T> {
  using progress = output.progress({ title: name, total: 0, unit: '' })
  let hasPasses = false
  // If workers read the table, the command shows their progress instead.
  using _ = watchPasses(() => {
    if (!hasPasses) progress.close()
    hasPasses = true
  })
  return await load(({ phase, name: part, done, total, unit }) => {
    if (hasPasses) return
    progress.update(done, `${phase} ${part}, ${unit === 'bytes' ? formatBytes(done) : `${formatCount(done)} rows`}`, total)
  })
}
