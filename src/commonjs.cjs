// What the CommonJS build (scripts/bundle-commonjs.mjs) uses instead of `import.meta` and `import()`, which Jest's `require` does not have.
const { join } = require('node:path')
const { fileURLToPath, pathToFileURL } = require('node:url')
const manifest = require('../package.json')

const dist = pathToFileURL(join(__dirname, '/')).href

/** The address of a module's ES form. Threads and processes start from that file. */
exports.addressOf = (file) => new URL(file, dist).href

/** `import.meta.resolve` for the names that this package exports. */
exports.resolve = (name) => new URL(join('..', manifest.exports[name.replace('tutti', '.')].default), dist).href

/** `import()`: a module of this package is loaded from the CommonJS build, so that its state exists once. */
exports.load = async (address) => {
  const loaded = require(address.startsWith(dist) ? commonJsFile(address) : address.startsWith('file:') ? fileURLToPath(address) : address)
  return { default: loaded, ...loaded }
}

const commonJsFile = (address) => join(__dirname, 'commonjs', address.slice(dist.length).replace(/\.js$/, '.cjs'))
