/** Gives the owners the model to which their rows have contributed. */
import { existsSync, readFileSync, statSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { ConfigError, TuttiError } from '../../base/errors.ts'
import { formatBytes } from '../../base/text/format.ts'
import { deliveredFiles, modelFiles } from '../shared/delivery.ts'
import { askSites } from './gather.ts'
import type { Group } from './group.ts'

/** With the other files, it must fit into one message. */
const mostModelBytes = 200 * 2 ** 20

/** The sites learn the name of a run, but not its path. */
export const runNameOf = (dir: string): string => basename(resolve(dir)).slice(0, 200)

/** @throws {ConfigError} if the folder has no model that can be sent, or if a site refuses */
export async function deliver({ hub, patience }: Group, dir: string): Promise<void> {
  const model = modelFiles.map((name) => join(dir, name)).find(existsSync)
  if (!model) throw new ConfigError(`group send: ${dir} has no model — expected a folder with ${modelFiles.join(' or ')}`)
  const { size } = statSync(model)
  if (size > mostModelBytes)
    throw new ConfigError(
      `group send: the model is too large — expected at most ${formatBytes(mostModelBytes)}, got ${formatBytes(size)} (copy it to the owners yourself)`,
    )
  const files = deliveredFiles.filter((name) => existsSync(join(dir, name))).map((name) => [name, readFileSync(join(dir, name))])
  await askSites(hub, { task: 'deliver', name: runNameOf(dir), files: Object.fromEntries(files) }, patience)
}

/** The run is complete, so a failure is only noted. */
export async function deliverAfterRun(group: Group, dir: string): Promise<void> {
  try {
    await deliver(group, dir)
    group.patience.onNote('the owners have received the model (tutti site models lists it)')
  } catch (error) {
    if (!(error instanceof TuttiError)) throw error
    const again = error instanceof ConfigError ? '' : `. To try again: tutti group send ${dir}`
    group.patience.onNote(`warning: not all owners have received the model: ${error.message}${again}`)
  }
}
