/**
 * Imports a user's file: a system (`--system ./my-system.ts`), a script (`tutti exec`), a configuration or a benchmark. Node only strips
 * types, and cannot run an enum. So TypeScript is bundled into one `.mjs` file with a hash in its name. JavaScript is imported directly.
 *
 * The bundle is stored in the nearest `node_modules` above the user's file, so it finds the same packages as that file. The exception is
 * `tutti`, which always means the running package, so that its classes and tables exist only once.
 */
import { existsSync } from 'node:fs'
import { mkdir, readFile, rename, stat, writeFile } from 'node:fs/promises'
import { basename, dirname, extname, join, resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { sha256Of } from '../../engine/job/sha256.ts'
import type { BuildFailure, Loader, Plugin } from 'esbuild'
import { requireLocalPath } from '../../base/files/local-path.ts'
import { cacheFolder } from '../../base/files/search-path.ts'
import { ConfigError } from '../../base/errors.ts'
import { loadEsbuild } from '../../base/memory/optional-packages.ts'

/** A user's file, ready to be imported by this process or, by path and hash, by workers. */
export interface UserModule {
  /** The file to import: the bundle, or the source itself if it is JavaScript. */
  readonly path: string
  /** SHA-256 (hex) of the bytes at `path`: workers compare it before they load anything. */
  readonly sha256: string
}

const typescriptEndings = new Set(['.ts', '.mts', '.tsx'])
const javascriptEndings = new Set(['.js', '.mjs', '.cjs'])

const sources = new Map<string, string>()

/** The user's file behind the `path` of a {@link UserModule}. Undefined for any other path. */
export const sourceOfModule = (path: string): string | undefined => sources.get(path)

/**
 * Bundles a TypeScript file, unless the same bundle exists already. JavaScript needs no bundle. Imports of packages stay imports.
 * @param file - Absolute, or relative to the working directory
 * @throws {ConfigError} if the file does not exist, is neither TypeScript nor JavaScript, or does not compile
 */
export async function prepareUserModule(file: string): Promise<UserModule> {
  requireLocalPath('module', file)
  const source = resolve(file)
  const found = await stat(source).catch(() => undefined)
  if (found === undefined || !found.isFile())
    throw new ConfigError(`module: no such file — expected a .ts or .js file, got ${file}`, { file })
  const ending = extname(source)
  if (javascriptEndings.has(ending)) {
    sources.set(source, source)
    return { path: source, sha256: sha256Of(await readFile(source)) }
  }
  if (!typescriptEndings.has(ending)) {
    throw new ConfigError(`module: ${file} cannot be imported — expected a .ts or .js file, got ${ending || 'no file ending'}`, { file })
  }
  const code = await bundle(source)
  const hash = sha256Of(code)
  const path = await store(source, code, `${basename(source, ending)}.${hash.slice(0, 16)}.mjs`)
  sources.set(path, source)
  return { path, sha256: hash }
}

/** Imports a user's file. Errors from its top level are passed on unchanged. */
export async function importUserModule(file: string): Promise<Readonly<Record<string, unknown>>> {
  const { path } = await prepareUserModule(file)
  return (await import(pathToFileURL(path).href)) as Record<string, unknown>
}

async function bundle(source: string): Promise<Uint8Array> {
  const esbuild = await loadEsbuild()
  try {
    const result = await esbuild.build({
      entryPoints: [source],
      bundle: true,
      write: false,
      format: 'esm',
      platform: 'node',
      target: 'node26',
      packages: 'external',
      sourcemap: 'inline',
      logLevel: 'silent',
      plugins: [ownPackage, placeOfFile(esbuild.transform)],
    })
    return result.outputFiles[0]!.contents
  } catch (error) {
    const first = (error as BuildFailure).errors?.[0]
    const place = first?.location ? `${first.location.file}:${first.location.line}:${first.location.column + 1}: ` : ''
    throw new ConfigError(`module: ${source} does not compile — ${place}${first?.text ?? String(error)}`, { file: source })
  }
}

/** `tutti`, `tutti/…` and paths to its files become the files of the running package. */
const ownPackage: Plugin = {
  name: 'own-package',
  setup(build) {
    build.onResolve({ filter: /^tutti(\/.*)?$/ }, ({ path }) => ({ path: import.meta.resolve(path), external: true }))
    const files = dirname(import.meta.resolve('tutti'))
    build.onResolve({ filter: /^\.{0,2}\// }, async ({ path, resolveDir, kind, pluginData }) => {
      if (pluginData === resolving || kind === 'entry-point') return undefined
      const found = await build.resolve(path, { resolveDir, kind, pluginData: resolving })
      const { href } = pathToFileURL(found.path)
      return href.startsWith(`${files}/`) ? { path: href, external: true } : undefined
    })
  },
}

/** Marks the plugin's own calls of esbuild's resolver, to avoid recursion. */
const resolving = {}

/**
 * `import.meta.url`, `.dirname` and `.filename` keep meaning the user's file and not the bundle.
 * @param hasPackages - The bundle has files that Node would otherwise load itself, which may use `__dirname` and `__filename`
 */
export function placeOfFile(transform: typeof import('esbuild').transform, hasPackages = false): Plugin {
  return {
    name: 'place-of-file',
    setup(build) {
      build.onLoad({ filter: /\.[mc]?[jt]sx?$/ }, async ({ path }) => {
        const text = await readFile(path, 'utf8')
        const isPlain = hasPackages && javascriptEndings.has(extname(path))
        if (!text.includes('import.meta') && !(isPlain && /__(dir|file)name/.test(text))) return undefined
        const loader: Loader = isPlain ? 'js' : extname(path).endsWith('x') ? 'tsx' : 'ts'
        const define = {
          'import.meta.url': JSON.stringify(pathToFileURL(path).href),
          'import.meta.dirname': JSON.stringify(dirname(path)),
          'import.meta.filename': JSON.stringify(path),
          ...(isPlain && { __dirname: JSON.stringify(dirname(path)), __filename: JSON.stringify(path) }),
        }
        const { code } = await transform(text, { loader, define, sourcefile: path, target: 'node26' })
        return { contents: code, loader: 'js' }
      })
    },
  }
}

/** Writes the bundle where it finds the same packages as its source, or else to the user's cache. Two processes may do this at once. */
async function store(source: string, code: Uint8Array, name: string): Promise<string> {
  const modules = nearestNodeModules(dirname(source))
  const places =
    modules === undefined ? [join(cacheFolder(), 'modules')] : [join(modules, '.cache', 'tutti'), join(cacheFolder(), 'modules')]
  let failure: unknown
  for (const folder of places) {
    const path = join(folder, name)
    if (existsSync(path)) return path
    try {
      await mkdir(folder, { recursive: true })
      const draft = `${path}.${process.pid}`
      await writeFile(draft, code)
      await rename(draft, path)
      return path
    } catch (error) {
      failure = error
    }
  }
  throw new ConfigError(
    `module: the bundle of ${source} cannot be written — expected a writable ${places.join(' or ')}, got ${String(failure)}`,
  )
}

function nearestNodeModules(folder: string): string | undefined {
  const here = join(folder, 'node_modules')
  if (existsSync(here)) return here
  const parent = dirname(folder)
  return parent === folder ? undefined : nearestNodeModules(parent)
}
