// Compiles the modules of src/ and joins them into few files, which load in half the time. That matters, because every worker and every
// command loads the package again. A module that is loaded by its URL stays a separate file, and each module keeps its `import.meta.url`.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, isAbsolute, join, relative } from 'node:path'
import { transform } from 'esbuild'
import { rolldown } from 'rolldown'
import { cacheLargeChunks } from './cached-chunks.mjs'
import { at, filesBelow, root } from './project.mjs'

/** Modules that stay separate files only because tests, benchmarks and scripts import them. */
const inner = [
  'code-cache.js',
  'cli/program.js',
  'run/prepare/train-plan.js',
  'experiments/claim-text.js',
  'experiments/compare/report/write-report.js',
  'experiments/hosts/emulated-hosts.js',
  'experiments/measure-claims.js',
  'experiments/suite/for-scripts.js',
  'experiments/workloads/run.js',
  'experiments/workloads/score-run.js',
  'data/rows/batches.js',
  'estimators/estimator.js',
  'estimators/index.js',
  'estimators/table.js',
  'data/index.js',
  'data/preprocessing/transformer.js',
  'data/registry/load.js',
  'data/standardise.js',
  'experiments/bench/bench.js',
  'fabric/index.js',
  'nn/graph/index.js',
  'run/plan/plan-layers.js',
  'systems/define.js',
  'systems/index.js',
  'systems/reinforcement/parts/acting/epsilon-greedy.js',
  'systems/reinforcement/parts/acting/policy-server.js',
  'systems/reinforcement/parts/acting/served-actor.js',
  'estimators/explain/background.js',
  'estimators/trust/predicted-sample.js',
  'fabric/launchers/native-exit.js',
  'fabric/mpi/resident.js',
  'fabric/mpi/resting-worlds.js',
  'run/launch/host-pool.js',
  'run/launch/start-workers.js',
  'data/splits/over-splits.js',
  'systems/recovery.js',
  'nn/graph/ops/table.js',
  'base/kernels/load.js',
  'base/kernels/update-threads.js',
  'fabric/launchers/blocking-question.js',
  'data/files/file-refs.js',
  'systems/recommendation/parts/factors.js',
  'systems/svm/parts/kernel-machine.js',
  'systems/trees/parts/boosted-trees.js',
  'systems/trees/parts/committee.js',
  'nn/initialise.js',
  'engine/records/record.js',
  'base/cpu-clock.js',
  'base/rng.js',
  'nn/runtime/device/for-scripts.js',
  'nn/runtime/onednn/rules/table.js',
  'engine/program/overlay.js',
  'engine/dry-run/simulate.js',
  'engine/parameter-server/store.js',
  'sites/coordinator/describe-group.js',
  'sites/coordinator/site-warnings.js',
  'sites/local-group.js',
  'sites/coordinator/deliver.js',
  'sites/coordinator/propose.js',
  'sites/site/approvals.js',
  'sites/coordinator/hub.js',
  'sites/coordinator/score-model.js',
  'sites/site/serve-site.js',
]

/** The programs that are started most often, with their entry modules. */
const programs = {
  // The loader of the code cache needs a file of its own, because the files that it imports cannot use it.
  loader: ['code-cache.js'],
  cli: ['cli/program.js'],
  api: ['index.js'],
  ranks: ['fabric/mpi/process-entry.js', 'fabric/launchers/rank-thread.js', 'run/launch/rank-module.js'],

  lifeline: ['fabric/mpi/lifeline-thread.js', 'fabric/hosts/host-probe.js'],
  crew: ['run/tasks/supervisor-thread.js', 'fabric/mpi/launch-mpi.js', 'run/launch/start-workers.js'],
}

/** Files that define a system or a task with `module: import.meta.url`. Workers load them by that URL. */
const ownCode = (files) => files.filter((file) => /[{,]\s*module:\s*import\.meta\.url\s*[,}]/.test(withoutComments(read(file))))

const withoutComments = (code) => code.replaceAll(/^\s*(\/\/|\/?\*[* ]).*/gm, '')

/** Modules that package.json exports. */
export const publishedModules = () => Object.values(manifest.exports).flatMap((entry) => (entry.default ? [named(entry.default)] : []))

/** Modules that a worker loads by their URL. On the fabric `virtual`, this happens in the thread of the caller. */
export const loadedByAddress = () => [...ownCode(modules()), sourceOf('run/launch/rank-module.js')]

/** Files that are started as a thread or a process, by their URL. */
const started = (files) =>
  files.flatMap((file) =>
    [...read(file).matchAll(/new URL\('(\.[^']+)\.js', import\.meta\.url\)/g)].map(([, name]) => join(dirname(file), `${name}.ts`)),
  )

const sources = at('src')
const read = (file) => readFileSync(file, 'utf8')
const manifest = JSON.parse(read(at('package.json')))
const modules = () => filesBelow(sources).filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts'))
const sourceOf = (compiled) => join(sources, compiled.replace(/\.js$/, '.ts'))
const named = (file) => sourceOf(relative('dist', file))
export const compiledName = (source) => relative(sources, source).replace(/\.ts$/, '.js')
export const isPackage = (id) => !id.startsWith('.') && !isAbsolute(id)

/** One module as JavaScript. */
export async function compile(path, define) {
  const { code } = await transform(read(path), { define, loader: 'ts', format: 'esm', target: 'node26' })
  return code
}

const mark = (file) => `hereIs_${Buffer.from(file).toString('hex')}`

/** Replaces `import.meta.url` by a marker, which later becomes the URL that the module would have as a separate file. */
const ownAddresses = {
  name: 'own-addresses',
  async load(path) {
    return { code: await compile(path, { 'import.meta.url': mark(compiledName(path)) }), moduleType: 'js' }
  },
}

/**
 * Groups the modules by the programs that import them, so that each program loads few files and no unused code.
 * @param begins - Modules that start to work when they are loaded, and so are never joined with others
 */
function fileByPrograms(programs, begins) {
  let loaded
  return (id, graph) => {
    loaded ??= Object.entries(programs).map(([name, files]) => {
      const seen = new Set(files.map(sourceOf))
      for (const file of seen) for (const next of graph.getModuleInfo(file)?.importedIds ?? []) seen.add(next)
      return [name, seen]
    })
    const names = loaded.flatMap(([name, files]) => (files.has(id) ? [name] : []))
    // The crew loads the files of the ranks whole, because more files would slow the start of every worker.
    const file = names.filter((name) => name !== 'crew' || !names.includes('ranks')).join('-')
    return begins.has(id) || file === '' ? null : file
  }
}

/** @returns the files that it wrote below `dist`, or undefined after it has printed the errors in the sources */
export async function bundle(dist) {
  // scripts/build-report.mjs bundles the script of the report.
  const apart = sourceOf('experiments/compare/report/client.js')
  const files = modules()
  const commands = Object.values(manifest.bin).map(named)
  const code = ownCode(files)
  const begins = new Set([...commands, ...started(files)].filter((file) => file !== apart))
  const entries = new Set([...publishedModules(), ...inner.map(sourceOf), ...code, ...begins])
  try {
    const joined = await rolldown({
      cwd: root,
      platform: 'node',
      input: Object.fromEntries([...entries].map((file) => [compiledName(file), file])),
      external: isPackage,
      plugins: [ownAddresses],
      preserveEntrySignatures: 'allow-extension',
      checks: { ineffectiveDynamicImport: false },
    })
    const codeIn = (folders) => code.map(compiledName).filter((name) => folders.test(name))
    // Tasks that apply a model load the whole package. Until then, a worker starts faster and collects its garbage faster without it.
    const withoutModels = /^data|^estimators\/(?!call-task|trust\/score-splits)|free-on-hosts/
    const tasks = ['run/tasks/task-thread.js', 'data/splits/split-runner.js', ...codeIn(withoutModels)]
    const groups = [{ name: fileByPrograms({ ...programs, code: codeIn(/^systems/), tasks }, begins), debugName: 'programs' }]
    const { output } = await joined.generate({
      format: 'esm',
      entryFileNames: '[name]',
      chunkFileNames: 'shared/[name]-[hash].js',
      minifyInternalExports: false,
      codeSplitting: { includeDependenciesRecursively: false, groups },
    })
    const written = output.map(({ fileName, code }) => {
      const path = join(dist, fileName)
      const located = code.replace(/\bhereIs_([0-9a-f]+)\b/g, (_, hex) => {
        const address = relative(dirname(path), join(dist, Buffer.from(hex, 'hex').toString()))
        return `new URL(${JSON.stringify(address.startsWith('.') ? address : `./${address}`)}, import.meta.url).href`
      })
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, located)
      return path
    })
    return [...written, ...(await cacheLargeChunks(dist, written))]
  } catch (error) {
    process.stderr.write(`${error.message}\n`)
    return undefined
  }
}
