#!/usr/bin/env node
// Builds dist/, doing only what changed: AssemblyScript kernels to Wasm, TypeScript (scripts/bundle.mjs) and its types,
// the report's client script (scripts/build-report.mjs), and everything else that lies beside the sources.
import { copyFileSync, existsSync, mkdirSync, readdirSync, rmSync, rmdirSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundleCommonJs } from './bundle-commonjs.mjs'
import { bundle } from './bundle.mjs'
import { kernelTypesFile, writeKernelTypes } from './kernel-types.mjs'
import { installOnnxruntime } from './onnxruntime.mjs'
import { at, commandOf, filesBelow, fingerprint, isFresh, root, run, writeStamp } from './project.mjs'
import { buildVendor, vendorFolder } from './vendor.mjs'

// All output goes to standard error, because `tutti … --json` may build first and needs standard output for its result.
const succeeds = async (args) => (await run(process.execPath, args, { stdio: ['ignore', 2, 2] })) === 0

const sources = at('src')
const assembly = at('src/base/kernels/assembly')
const wasm = at('src/base/kernels/kernels.wasm')
const reportScript = at('scripts/build-report.mjs')
const warmScript = at('scripts/warm-code-cache.mjs')
const reportClient = at('dist/experiments/compare/report/client.js')
const notPublished = [assembly, at('src/experiments/compare/report/client')]

const isTest = (file) => file.endsWith('.test.ts')
const isInput = (file) => !isTest(file) && file !== wasm && file !== kernelTypesFile && !file.endsWith('.bundle.js')
const inputs = () =>
  [...filesBelow(sources).filter(isInput), at('tsconfig.json'), at('tsconfig.build.json'), reportScript, ...scriptFiles].filter(existsSync)
const scriptFiles = [
  fileURLToPath(import.meta.url),
  at('scripts/project.mjs'),
  at('scripts/bundle.mjs'),
  at('scripts/cached-chunks.mjs'),
  warmScript,
  at('scripts/bundle-commonjs.mjs'),
  at('scripts/kernel-types.mjs'),
  at('package.json'),
]

/** Includes the version of Node, because the code cache works only with that. */
const distPrint = () => `${process.version} ${fingerprint(inputs())}`

/**
 * Builds if a source changed since the last complete build.
 * @param withTypes - False leaves out the declarations, which take longer than all else, and which no command reads
 * @returns whether dist/ is complete
 */
export async function buildIfNeeded({ withTypes = true } = {}) {
  const print = distPrint()
  const hasCode = isFresh('dist', print) && existsSync(at('dist/cli/main.js')) && existsSync(at('dist/base/kernels/kernels.wasm'))
  if (hasCode) return (await buildPackages()) && (!withTypes || buildTypes(print))
  process.stderr.write('building dist …\n')
  return build(print, withTypes)
}

/** Builds, reusing what is up to date. Type errors are printed and make the result false, but do not stop the rest. */
async function build(print = distPrint(), withTypes = true) {
  // Version 0.3 built its kernels into this folder.
  rmSync(at('src/kernels/kernels.wasm'), { force: true })
  removeEmptyFolders(at('src/kernels'))
  if (!(await buildPackages())) return false
  writeKernelTypes()
  // These steps run in child processes while this process bundles.
  const steps = Promise.all([buildKernels(), !withTypes || buildTypes(print), buildReport()])
  const bundled = await bundle(at('dist'))
  const commonJs = bundled && (await bundleCommonJs(at('dist')))
  const built = (await steps).every(Boolean)
  copyAssets()
  if (bundled === undefined) return false
  removeStale([...bundled, ...commonJs, ...declarations(), ...assets().map(inDist), reportClient])
  await succeeds([warmScript])
  if (built) writeStamp('dist', print)
  return built
}

/** Runs even if no source changed, because `npm install` removes onnxruntime-node, and TUTTI_PLATFORMS may differ. */
async function buildPackages() {
  return (await installOnnxruntime()) && buildVendor()
}

async function buildKernels() {
  const files = filesBelow(assembly).filter((file) => file.endsWith('.ts'))
  if (files.length === 0) return true
  const print = fingerprint([...files, ...scriptFiles])
  if (existsSync(wasm) && isFresh('kernels', print)) return true
  const built = await succeeds([
    commandOf('assemblyscript', 'asc'),
    'src/base/kernels/assembly/index.ts',
    '-o',
    'src/base/kernels/kernels.wasm',
    '-O3',
    '--noAssert',
    '--runtime',
    'stub',
    '--importMemory',
    '--sharedMemory',
    '--initialMemory',
    '1',
    '--maximumMemory',
    '65536',
    '--enable',
    'simd',
    '--enable',
    'threads',
  ])
  if (built) writeStamp('kernels', print)
  return built
}

async function buildTypes(print) {
  const memory = at('.build/dist.tsbuildinfo')
  // The compiler skips what it believes to have written: without dist/ its memory is wrong.
  if (!existsSync(at('dist/index.d.ts'))) rmSync(memory, { force: true })
  else if (isFresh('types', print)) return true
  const built = await succeeds([commandOf('typescript', 'tsc'), '-p', 'tsconfig.build.json', '--incremental', '--tsBuildInfoFile', memory])
  if (built) writeStamp('types', print)
  return built
}

function buildReport() {
  return !existsSync(reportScript) || succeeds([reportScript, reportClient])
}

/** Files of src/ that are not TypeScript and belong into the package, such as kernels.wasm and the report's client script. */
function assets() {
  const isPublished = (file) => !/(\.ts|tsconfig\.json)$/.test(file) && !notPublished.some((folder) => file.startsWith(folder + '/'))
  return filesBelow(sources).filter(isPublished)
}

const inDist = (source) => join(at('dist'), relative(sources, source))

function copyAssets() {
  for (const file of assets()) {
    mkdirSync(dirname(inDist(file)), { recursive: true })
    copyFileSync(file, inDist(file))
  }
}

/** The types of each module. */
function declarations() {
  const isPublished = (file) => file.endsWith('.ts') && !isTest(file) && !notPublished.some((folder) => file.startsWith(folder + '/'))
  return filesBelow(sources)
    .filter(isPublished)
    .map((file) => inDist(file).replace(/(\.d)?\.ts$/, '.d.ts'))
}

/** Removes what earlier builds left in dist/. */
function removeStale(files) {
  const wanted = new Set([...files, ...filesBelow(vendorFolder)])
  for (const file of filesBelow(at('dist'))) if (!wanted.has(file)) rmSync(file)
  removeEmptyFolders(at('dist'))
}

function removeEmptyFolders(folder) {
  if (!existsSync(folder)) return
  for (const entry of readdirSync(folder, { withFileTypes: true })) if (entry.isDirectory()) removeEmptyFolders(join(folder, entry.name))
  if (readdirSync(folder).length === 0 && folder !== root) rmdirSync(folder)
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  process.exitCode = (await (process.argv[2] === '--if-needed' ? buildIfNeeded() : build())) ? 0 : 1
