/** Finds the packages that the build copies to dist/vendor (scripts/vendor.mjs). */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { bundledFault } from '../bundled.ts'

/** The path of a file or folder below dist/vendor. */
export function vendored(name: string): string {
  const home = folderOf('tutti')
  if (home === undefined) throw bundledFault('tutti/package.json')
  return join(home, 'dist', 'vendor', name)
}

/**
 * The project's own onnxruntime-node if it has version 1.30 or newer, and otherwise tutti's copy.
 * The project's package comes first, because its binding fails if the process has already loaded an older library of the same name.
 */
export function onnxruntimePackage(): { readonly folder: string; readonly version: string } {
  const installed = folderOf('onnxruntime-node')
  const isUsable = installed !== undefined && Number(/^1\.(\d+)/.exec(versionIn(installed))?.[1]) >= 30
  const folder = isUsable ? installed : vendored('onnxruntime-node')
  return { folder, version: versionIn(folder) }
}

function folderOf(name: string): string | undefined {
  try {
    return dirname(createRequire(import.meta.url).resolve(`${name}/package.json`))
  } catch {
    return undefined
  }
}

/** The version of the package in a folder. */
export function versionIn(folder: string): string {
  return (JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as { version: string }).version
}
