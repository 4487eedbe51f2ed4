import { packageUrl } from '../../base/files/package-url.ts'
import { ProtocolError } from '../../base/errors.ts'
import type { ItemTask, TaskAddress } from './task.ts'

/** Loads a task, and starts it. @throws {ProtocolError} unless a file of this package exports it */
export async function startTask({ module, name }: TaskAddress, input: unknown): Promise<(item: unknown) => unknown> {
  const folder = packageUrl()
  // `module` is a URL on the driver, whose package may be in another folder.
  const { href } = new URL(module.startsWith(folder) ? module : module.replace(/^file:.*\/dist\//, './dist/'), folder)
  const isOwn = href.startsWith(folder) && !href.includes('node_modules', folder.length)
  const task = isOwn ? ((await import(href)) as Record<string, ItemTask<unknown, unknown, unknown>>)[name] : undefined
  if (!task?.start) throw new ProtocolError(`workers: unknown task '${name}' — expected an export of a file in ${folder}, got ${module}`)
  return task.start(input)
}

/** The plain part of a task. */
export const addressOf = ({ module, name }: TaskAddress): TaskAddress => ({ module, name })
