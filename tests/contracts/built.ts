import { execFileSync } from 'node:child_process'
import { mkdirSync, renameSync } from 'node:fs'
import { basename, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { build } from 'esbuild'

/** The folder of the built package. Tests that start threads or processes use it, because workers load JavaScript files. */
export const dist = process.env['TUTTI_DIST'] ?? fileURLToPath(new URL('../../dist', import.meta.url))

/** The built `tutti/fabric`. */
export const fabric = (await import(pathToFileURL(join(dist, 'fabric/index.js')).href)) as typeof import('../../src/fabric/index.ts')

/** Bundles a worker module of the tests into a file that workers can load. */
export async function rankModule(name: string): Promise<URL> {
  const outdir = fileURLToPath(new URL('../../.build/tests', import.meta.url))
  mkdirSync(outdir, { recursive: true })
  const outfile = join(outdir, `${basename(name, '.ts')}.mjs`)
  // Other test files build the same module, and their workers must never load a half-written one.
  const own = `${outfile}.${process.pid}.mjs`
  await build({
    entryPoints: [fileURLToPath(new URL(name, import.meta.url))],
    outfile: own,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    external: ['koffi', 'onnxruntime-node'],
    logLevel: 'silent',
  })
  renameSync(own, outfile)
  return pathToFileURL(outfile)
}

/** Whether MPI is available. If not, this prints the reason, or throws in CI. */
export function hasMpi(): boolean {
  try {
    execFileSync('mpirun', ['--version'], { stdio: 'ignore' })
    return true
  } catch {
    if (process.env['CI'] === 'true') throw new Error('mpirun is missing, and CI must not skip the MPI tests')
    process.stderr.write('skipped: MPI tests need mpirun (apt-get install openmpi-bin)\n')
    return false
  }
}
