/** A host with a kit gets the paths and variables of the driver, but may have another account and none of its folders. */
import { accessSync, constants } from 'node:fs'
import { delimiter } from 'node:path'

/** Whether this process runs from a kit, and cannot write to a folder that the driver has named. */
export function lacksFolder(folder: string): boolean {
  if (!process.env['TUTTI_KIT']) return false
  try {
    accessSync(folder, constants.W_OK)
    return false
  } catch {
    return true
  }
}

/** The environment for a program of the host, which must not load the libraries or programs of the kit. */
export function withoutKit(environment: NodeJS.ProcessEnv = process.env): NodeJS.ProcessEnv {
  const kit = environment['TUTTI_KIT']
  if (!kit) return environment
  const own: NodeJS.ProcessEnv = {}
  for (const [name, value = ''] of Object.entries(environment)) {
    const others = value.split(delimiter).filter((entry) => !`${entry}/`.startsWith(`${kit}/`))
    if (others.length > 0) own[name] = others.join(delimiter)
  }
  return own
}
