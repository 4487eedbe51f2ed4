import { bundledFault } from '../bundled.ts'
import { existsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { onnxruntimePackage, versionIn } from '../memory/vendored-packages.ts'

/** The version of this package. */
export function packageVersion(): string {
  // The package resolves itself by name, which works from src/, from dist/ and from any other build folder.
  try {
    return (createRequire(import.meta.url)('tutti/package.json') as { version: string }).version
  } catch {
    throw bundledFault('tutti/package.json')
  }
}

let installed: Readonly<Record<string, string>> | undefined

/** The versions of Node, tutti and its native packages, for records and reports. It loads no native code, and caches the result. */
export function installedVersions(): Readonly<Record<string, string>> {
  installed ??= {
    tutti: packageVersion(),
    node: process.versions.node,
    onnxruntime: onnxruntimePackage().version,
    koffi: versionOf('koffi'),
  }
  return installed
}

/** Reads the file directly, because the `exports` of a package may hide its package.json. */
function versionOf(name: string): string {
  try {
    const require = createRequire(import.meta.url)
    let folder = dirname(require.resolve(name))
    while (!existsSync(join(folder, 'package.json')) && folder !== dirname(folder)) folder = dirname(folder)
    return versionIn(folder)
  } catch {
    return 'not installed'
  }
}
