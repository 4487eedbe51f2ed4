/** Bundles the user's files of a job for other hosts. A bundle has only the code and the JSON files that its file imports by name. */
import { isBuiltin } from 'node:module'
import { basename, dirname, relative, resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { BuildFailure, Plugin } from 'esbuild'
import { packageUrl } from '../../base/files/package-url.ts'
import { messageOf } from '../../base/errors.ts'
import { loadEsbuild } from '../../base/memory/optional-packages.ts'
import { listed, shownText } from '../../base/text/fault-text.ts'
import { formatBytes } from '../../base/text/format.ts'
import { note } from '../../base/warn.ts'
import { type Job, userExportsOf } from '../../engine/job/job.ts'
import { sha256Of } from '../../engine/job/sha256.ts'
import { type CodeBundle, hashOfFile, packageMark, type SentCode } from '../../engine/job/worker-file.ts'
import { placeOfFile, sourceOfModule } from './user-module.ts'

/** Tells the user what it has bundled. A file that cannot be bundled is no error yet, because the hosts may have it. */
export async function sentCodeOf(job: Job): Promise<SentCode> {
  const sent: Record<string, CodeBundle | string> = {}
  const contents = new Set<string>()
  let sizeBytes = 0
  for (const [, { path }] of userExportsOf(job)) {
    const source = sourceOfModule(path)
    if (source === undefined || path in sent) continue
    try {
      const { code, inputs } = await bundleAll(source)
      // The local bundle of a TypeScript file already has the user's other files.
      const needed = inputs.filter((file) => source === path || packageOf(file) !== undefined)
      const files = Object.fromEntries(needed.map((file) => [file, hashOfFile(file)]))
      sent[path] = { name: basename(source), code, sha256: sha256Of(code), packageUrl: packageUrl(), files }
      for (const file of inputs.toReversed()) contents.add(packageOf(file) ?? relative('', file))
      sizeBytes += Buffer.byteLength(code)
    } catch (error) {
      sent[path] = shownText((error as BuildFailure).errors?.[0]?.text ?? messageOf(error))
    }
  }
  if (contents.size > 0) note(shownText(`sending your code to the hosts (${formatBytes(sizeBytes)}): ${listed([...contents])}`))
  return sent
}

const packageOf = (file: string): string | undefined => /.*node_modules\/((@[^/]+\/)?[^/]+)/.exec(file)?.[1]

const entryName = 'tutti-entry.mjs'
const ownName = /^tutti(\/|$)/

async function bundleAll(source: string): Promise<{ readonly code: string; readonly inputs: readonly string[] }> {
  const esbuild = await loadEsbuild()
  const [folder, quoted] = [dirname(source), JSON.stringify(source)]
  // CommonJS packages need `require` for Node's own modules.
  const banner = `import { createRequire as tuttiRequire } from "node:module";
const require = Object.assign((name) => tuttiRequire(${ownName}.test(name) ? "${packageMark}" : ${quoted})(name), tuttiRequire(${quoted}));`
  const { outputFiles, metafile } = await esbuild.build({
    stdin: { contents: `import * as all from ${quoted}; export default all`, resolveDir: folder, sourcefile: entryName },
    absWorkingDir: folder,
    bundle: true,
    write: false,
    metafile: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    // These two settings make esbuild take the same files as Node.
    conditions: ['module-sync'],
    ignoreAnnotations: true,
    banner: { js: banner },
    logLevel: 'silent',
    plugins: [leftToHost, placeOfFile(esbuild.transform, true)],
  })
  const inputs: string[] = []
  for (const [name, { imports }] of Object.entries(metafile.inputs)) {
    const file = resolve(folder, name)
    // esbuild includes every file that a computed name could mean, which may be the whole working folder.
    const pattern = packageOf(file) === undefined && imports.find(({ path }) => path.includes('*'))
    if (pattern) throw new Error(`${name} imports ${pattern.path} instead of fixed names`)
    if (name !== entryName) inputs.push(file)
  }
  return { code: outputFiles[0]!.text, inputs }
}

/** The host supplies tutti, native add-ons, and optional packages that the driver lacks. */
const leftToHost: Plugin = {
  name: 'left-to-host',
  setup(build) {
    const marked = (url: string) => ({ path: url.replace(packageUrl(), packageMark), external: true })
    build.onResolve({ filter: /./ }, async ({ path, importer, resolveDir, kind, pluginData }) => {
      if (pluginData === leftToHost || isBuiltin(path)) return undefined
      if (ownName.test(path)) return kind === 'require-call' ? { external: true } : marked(import.meta.resolve(path))
      const name = path.startsWith('file:') ? fileURLToPath(path) : path
      const found = await build.resolve(name, { importer, resolveDir, kind, pluginData: leftToHost })
      if (found.errors.length > 0 || found.external || found.namespace !== 'file') return { external: true }
      const { href } = pathToFileURL(found.path)
      if (href.startsWith(`${packageUrl()}dist/`)) return marked(href)
      return name === path ? undefined : { path: found.path }
    })
    build.onLoad({ filter: /\.node$/ }, ({ path }) => ({ contents: `process.dlopen(module, ${JSON.stringify(path)})`, loader: 'js' }))
  },
}
