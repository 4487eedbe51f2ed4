import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'

/** The inputs of {@link withoutUnusedPlugins}. */
export interface MpiHost {
  readonly environment: NodeJS.ProcessEnv
  /** The folder that contains `dev` and `etc`. */
  readonly root: string
  readonly home: string
}

/**
 * The Open MPI of Debian and Ubuntu loads the plug-ins for InfiniPath and Omni-Path, which sleep for 0.2 s before they look for their
 * devices. This function excludes them on a host without such devices, in addition to the exclusions of the system.
 * @returns no setting if the user may have chosen plug-ins, because a variable would replace that choice
 */
export function withoutUnusedPlugins({ environment, root, home }: MpiHost = thisHost()): { OMPI_MCA_mtl?: string } {
  const systemFile = join(root, 'etc/openmpi/openmpi-mca-params.conf')
  try {
    const mayChoose =
      Object.keys(environment).some((name) => /^(OMPI_MCA_(mtl$|mca_)|OPAL_)/.test(name)) ||
      existsSync(join(home, '.openmpi/mca-params.conf')) ||
      existsSync(systemFile.replace('.conf', '-override.conf'))
    if (mayChoose || readdirSync(join(root, 'dev')).some((name) => /^(ipath|hfi)/.test(name))) return {}
    const given = [...readFileSync(systemFile, 'utf8').matchAll(/^\s*mtl\s*=(.*)$/gm)].at(-1)?.[1]?.trim()
    if (given === undefined) return { OMPI_MCA_mtl: '^psm,psm2' }
    return /^\^[\w,]+$/.test(given) ? { OMPI_MCA_mtl: `${given},psm,psm2` } : {}
  } catch {
    // Other systems keep their settings elsewhere.
    return {}
  }
}

/**
 * Other builds of Open MPI 5 sleep for 1 s when they close the unused plug-in for libfabric. This function excludes it on a host without
 * fast network devices, unless the user or the installation chooses plug-ins.
 * @param library - The path of libmpi
 */
export function withoutLibfabric(library: string, { environment, root, home }: MpiHost = thisHost()): { OMPI_MCA_btl?: string } {
  const systemFile = join(library, '../../etc/openmpi-mca-params.conf')
  const mayChoose =
    Object.keys(environment).some((name) => /^OMPI_MCA_mca_.*file/.test(name)) ||
    existsSync(join(home, '.openmpi/mca-params.conf')) ||
    !existsSync(systemFile) ||
    /^\s*btl\s*=/m.test(readFileSync(systemFile, 'utf8'))
  return mayChoose || readdirSync(join(root, 'dev')).some((name) => /^(infiniband|ipath|hfi|cxi|kgni)/.test(name))
    ? {}
    : { OMPI_MCA_btl: '^ofi' }
}

function thisHost(): MpiHost {
  return { environment: process.env, root: '/', home: process.env['HOME'] ?? homedir() }
}
