/** Gives the owners the model to which their rows have contributed. */
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { ConfigError, TuttiError } from '../../base/errors.ts'
import { kinds, requireKind } from '../../base/option-checks.ts'
import { formatBytes } from '../../base/text/format.ts'
import { describeRows } from '../../workflows/fit/describe-rows.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { ScoredModel } from '../group-types.ts'
import { deliveredFiles, modelFiles } from '../shared/delivery.ts'
import { askSites } from './gather.ts'
import type { SiteTable } from './site-table.ts'

/** A group, or one of its tables. */
type Sender = Pick<SiteTable, 'hub' | 'patience'>

/** With the other files, it must fit into one message. */
const mostModelBytes = 200 * 2 ** 20

const mostNameLength = 200

/** The sites learn the name of a run, but not its path. */
export const runNameOf = (dir: string): string => basename(resolve(dir)).slice(0, mostNameLength)

/** @throws {ConfigError} if the folder has no model that can be sent, or if a site refuses */
export async function deliver({ hub, patience }: Sender, dir: string, runName = runNameOf(dir)): Promise<void> {
  const model = modelFiles.map((name) => join(dir, name)).find(existsSync)
  if (!model) throw new ConfigError(`group send: ${dir} has no model — expected a folder with ${modelFiles.join(' or ')}`)
  const { size } = statSync(model)
  if (size > mostModelBytes)
    throw new ConfigError(
      `group send: the model is too large — expected at most ${formatBytes(mostModelBytes)}, got ${formatBytes(size)} (copy it to the owners yourself)`,
    )
  const files = deliveredFiles.filter((name) => existsSync(join(dir, name))).map((name) => [name, readFileSync(join(dir, name))])
  await askSites(hub, { task: 'deliver', name: runName, files: Object.fromEntries(files) }, patience)
}

/** Delivers a model that has no run folder. */
export async function deliverModel(table: SiteTable, model: ScoredModel, name: string): Promise<void> {
  if (typeof model?.save !== 'function') throw new ConfigError('sites: send needs a fitted estimator, pipeline or network')
  requireKind('send', 'name', kinds.text, name)
  const dir = mkdtempSync(join(tmpdir(), 'tutti-send-'))
  try {
    model.save(join(dir, model instanceof TrainedModel ? 'model.onnx' : 'model.safetensors'))
    describeRows(dir, table.dataset(), model, table.patience.onNote)
    await deliver(table, dir, name.slice(0, mostNameLength))
  } finally {
    rmSync(dir, { recursive: true, force: true })
  }
}

/** The run is complete, so a failure is only noted. */
export async function deliverAfterRun(group: Sender, dir: string): Promise<void> {
  try {
    await deliver(group, dir)
    group.patience.onNote('the owners have received the model (tutti site models lists it)')
  } catch (error) {
    if (!(error instanceof TuttiError)) throw error
    const again = error instanceof ConfigError ? '' : `. To try again: tutti group send ${dir}`
    group.patience.onNote(`warning: not all owners have received the model: ${error.message}${again}`)
  }
}
