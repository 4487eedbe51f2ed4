/** A coordinator in this process, and a process for each site. */
import { mkdtempSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Dataset, openGroup, type TrainedModel } from 'tutti'
import { formGroup, startSites } from '../../dist/sites/local-group.js'

/** The sites connect to `relayPort`, which must forward to `port`. Returns the table of all files, and the means to end the group. */
export async function startGroup({ folder, files, port, relayPort }: { folder: string; files: string[]; port: number; relayPort: number }) {
  const columns = readFileSync(files[0]!, 'utf8').split('\n', 1)[0].split(',')
  const sites = files.map((file, at) => [`site-${at}`, { tables: { adult: { file, columns } }, approve: false }] as const)
  const where = { address: `127.0.0.1:${relayPort}`, listen: `127.0.0.1:${port}` }
  const local = await formGroup(mkdtempSync(join(folder, 'group-')), new Map(sites), new AbortController().signal, where)
  const group = await openGroup(local.name, { home: local.home, onNote() {} })
  const running = startSites(local, fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url)))
  function close() {
    running[Symbol.dispose]()
    return group.close()
  }
  return { table: await group.table('adult', { target: columns.at(-1), test: 0 }), [Symbol.asyncDispose]: close }
}

export async function accuracyOf(model: Pick<TrainedModel, 'predictRows'>, rows: Dataset): Promise<number> {
  const predicted = await model.predictRows(rows)
  return predicted.filter(({ prediction }, row) => prediction === rows.classes![rows.target!.values[row]!]).length / rows.rows
}
