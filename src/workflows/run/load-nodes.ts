/** Reads the nodes and the edges of `tutti run --edges`. */
import { ConfigError } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { shownText } from '../../base/text/fault-text.ts'
import { nodeColumnOf } from '../../experiments/workloads/node-workload.ts'
import { noteAssumptions, readUserFile } from '../read/load-data.ts'
import { loadEdges } from '../read/load-edges.ts'
import type { Material } from './recipe.ts'
import type { OwnSettings } from './own-settings.ts'
import type { Reporter } from '../caller.ts'
import { flagOf } from '../flags.ts'

export async function readNodes(settings: OwnSettings, output: Reporter): Promise<Material> {
  const { data = '', edges = '', task = 'classes', encoding, model = '', train, augment } = settings
  const unused = task === 'classes' ? Object.keys(present({ loss: train?.loss, augment }))[0] : 'task'
  if (unused) throw new ConfigError(`${flagOf(unused)}: does not apply — with --edges, the model learns classes (leave the flag out)`)
  const reading = { ...settings, task, unlabelled: 'keep' } as const
  // The names must be read as texts, so the header comes first.
  const column = nodeColumnOf((await readUserFile(data, { ...reading, isRepeated: true }, output)).featureNames ?? [], settings.nodes)
  const table = await readUserFile(data, { ...reading, keys: column === undefined ? undefined : [column] }, output)
  await noteAssumptions(table, task, output)
  if (column !== undefined) output.note(shownText(`the column ${column} names the nodes`))
  return { data: table, model, edges: await loadEdges(edges, { ...present({ encoding }), sides: 1 }, output) }
}
