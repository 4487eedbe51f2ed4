/** Writes the checkpoints of an interrupted fit with 0.4.0. Its sites have the names and rows of those in group.ts. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { openGroup, type RunEvent } from 'tutti'
import { formClinics, RunningSites } from '../../sites/clinics.ts'
import { fitNetwork } from '../programs/0.4.0/group-run.ts'
import { folder } from './folder.ts'

const root = mkdtempSync(join(tmpdir(), 'tutti-'))
const local = await formClinics(root, [120, 110, 100], { leastRows: 80, leastCount: 5 })
{
  await using group = await openGroup(local.name, { home: local.home })
  await using _ = new RunningSites(local)
  const stop = new AbortController()
  const onEvent = ({ type }: RunEvent): void => void (type === 'step' && stop.abort())
  await fitNetwork(group, { out: join(root, 'run'), signal: stop.signal, onEvent }).catch((error: unknown) => {
    if (!stop.signal.aborted) throw error
  })
}
for (const kept of [join(root, 'run/checkpoint'), ...local.sites.map(({ dir }) => join(dir, 'runs'))])
  cpSync(kept, join(folder, 'group-run', relative(root, kept)), { recursive: true })
rmSync(root, { recursive: true })
