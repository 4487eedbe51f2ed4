// Writes dist/vendor: the parts of onnxruntime-node and onnx-proto that tutti uses. The two packages take over 300 MB as dependencies.
import { cpSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildSync } from 'esbuild'
import { onnxruntimeHome } from './onnxruntime.mjs'
import { at, filesBelow, fingerprint, isFresh, writeStamp } from './project.mjs'

export const vendorFolder = at('dist/vendor')
const binaries = join(onnxruntimeHome, 'bin/napi-v6')
const licences = at('scripts/onnxruntime-licences')

/** Brings dist/vendor up to date. @returns false if TUTTI_PLATFORMS is wrong */
export function buildVendor() {
  const platforms = choosePlatforms(process.env.TUTTI_PLATFORMS)
  if (platforms === undefined) return false
  const inputs = [fileURLToPath(import.meta.url), at('package-lock.json'), ...filesBelow(licences)]
  const print = () => `${platforms.join()} ${fingerprint([...inputs, ...filesBelow(vendorFolder)])}`
  if (isFresh('vendor', print())) return true
  rmSync(vendorFolder, { recursive: true, force: true })
  copyOnnxruntime(platforms)
  bundleOnnxProto()
  writeStamp('vendor', print())
  return true
}

function choosePlatforms(wanted) {
  const known = readdirSync(binaries).flatMap((system) => readdirSync(join(binaries, system)).map((arch) => `${system}-${arch}`))
  if (!wanted) return [`${process.platform}-${process.arch}`]
  const platforms = wanted === 'all' ? known : wanted.split(',')
  const unknown = platforms.find((platform) => !known.includes(platform))
  if (unknown === undefined) return platforms
  process.stderr.write(`TUTTI_PLATFORMS: unknown platform '${unknown}' (use all, or some of ${known.join()})\n`)
  return undefined
}

function copyOnnxruntime(platforms) {
  const target = join(vendorFolder, 'onnxruntime-node')
  const code = filesBelow(join(onnxruntimeHome, 'dist')).filter((file) => file.endsWith('.js'))
  // The macOS folder has a second copy of the library, with the full version in its name, which is never loaded.
  const native = platforms.flatMap((name) => filesBelow(join(binaries, ...name.split('-')))).filter((file) => !/\d\.\d+\.dylib$/.test(file))
  for (const file of [...code, ...native]) cpSync(file, join(target, relative(onnxruntimeHome, file)))
  cpSync(licences, target, { recursive: true })
  cpSync(join(onnxruntimeHome, 'package.json'), join(target, 'package.json'))
}

function bundleOnnxProto() {
  // Other packages may need another version of `long`, so the search starts at protobufjs.
  const resolveDir = dirname(createRequire(at('node_modules/onnx-proto/package.json')).resolve('protobufjs/package.json'))
  const { resolve } = createRequire(join(resolveDir, 'package.json'))
  const licenceOf = (name) => `${name}\n\n${readFileSync(join(dirname(resolve(`${name}/package.json`)), 'LICENSE'), 'utf8')}`
  // protobufjs looks for `long` at run time, where a bundler cannot see it. Without it, large int64 values lose digits.
  // For empty bytes it calls `new Buffer`, of which Node warns outside node_modules.
  const contents = `
    const protobuf = require('protobufjs/minimal')
    protobuf.util.Long = require('long')
    protobuf.configure()
    const { bytes } = protobuf.Reader.prototype
    protobuf.Reader.prototype.bytes = function () {
      return this.buf[this.pos] === 0 ? this.buf.subarray(++this.pos, this.pos) : bytes.call(this)
    }
    module.exports = require('onnx-proto')`
  const outfile = join(vendorFolder, 'onnx-proto/index.cjs')
  buildSync({ stdin: { contents, resolveDir }, outfile, bundle: true, platform: 'node', target: 'node26', minifyWhitespace: true })
  // The search for `long` is needless now, and would take several milliseconds in every thread.
  writeFileSync(outfile, readFileSync(outfile, 'utf8').replace('util.inquire("long")', 'null'))
  writeFileSync(join(dirname(outfile), 'LICENSE'), ['onnx-proto', 'protobufjs', 'long'].map(licenceOf).join('\n\n'))
}
