/** `tutti run --edges` learns the classes of nodes. */
import { ConfigError } from '../../../base/errors.ts'
import { present } from '../../../base/present.ts'
import { shownText } from '../../../base/text/fault-text.ts'
import { nodeColumnOf, nodeWorkload } from '../../../experiments/workloads/node-workload.ts'
import type { AnySystem } from '../../../systems/define.ts'
import { noteAssumptions, readUserFile, withTestRows } from '../../files/load-data.ts'
import { loadEdges } from '../../files/load-edges.ts'
import type { RunSettings } from '../../options/run-options.ts'
import { flagOf, type Output } from '../../terminal/output.ts'
import { ownWorkloadId } from './model-flag.ts'

export async function loadNodes(settings: RunSettings, system: AnySystem | undefined, output: Output) {
  const { data = '', edges = '', task = 'classes', encoding, model, seed } = settings
  const unused = task === 'classes' ? (['loss', 'augment'] as const).find((name) => settings[name] !== undefined) : 'task'
  if (unused) throw new ConfigError(`${flagOf(unused)}: does not apply — with --edges, the model learns classes (leave the flag out)`)
  const reading = { ...settings, task, unlabelled: 'keep' } as const
  // The names must be read as texts, so the header comes first.
  const column = nodeColumnOf((await readUserFile(data, { ...reading, isRepeated: true }, output)).featureNames ?? [])
  const table = await readUserFile(data, { ...reading, keys: column === undefined ? undefined : [column] }, output)
  await noteAssumptions(table, task, output)
  if (column !== undefined) output.note(shownText(`the column ${column} names the nodes`))
  const graph = await loadEdges(edges, present({ encoding }), output)
  return nodeWorkload(await withTestRows(table, settings), graph, ownWorkloadId(settings), { model, ...present({ seed, system }) })
}
