import { koffi } from '../../../base/memory/koffi.ts'
import {
  installCommand,
  loadAmqplib,
  loadEsbuild,
  loadLz4,
  loadSharp,
  type OptionalPackage,
  optionalPackages,
} from '../../../base/memory/optional-packages.ts'
import type { Check } from './check.ts'

/** Checks koffi, which loads all native libraries. */
export function koffiCheck(): Promise<Check> {
  return packageCheck('koffi', 'problem', () => koffi.version)
}

/** Checks the packages that only some commands need. */
export async function packageChecks(): Promise<Check[]> {
  return [
    await packageCheck('esbuild', 'missing', async () => (await loadEsbuild()).version),
    await packageCheck('sharp', 'missing', async () => (await loadSharp()).versions.sharp),
    await packageCheck('lz4-napi', 'missing', () => loadLz4() && 'installed'),
    await packageCheck('amqplib', 'missing', () => loadAmqplib().then(() => 'installed')),
  ]
}

async function packageCheck(name: OptionalPackage, ifMissing: Check['status'], version: () => string | Promise<string>): Promise<Check> {
  try {
    return { name, status: 'ok', detail: `${await version()}, for ${optionalPackages[name]}` }
  } catch {
    return { name, status: ifMissing, detail: `cannot be loaded: ${optionalPackages[name]} need it`, mend: installCommand(name) }
  }
}
