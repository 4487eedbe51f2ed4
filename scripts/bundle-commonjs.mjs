// Compiles what the package exports to CommonJS a second time, below dist/commonjs. Jest needs it: its `require` does not load ES modules.
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { rolldown } from 'rolldown'
import { compile, compiledName, isPackage, loadedByAddress, publishedModules } from './bundle.mjs'
import { root } from './project.mjs'

/** Packages that have ES modules only become part of the build. */
const onlyEsModules = /^(hyparquet|hyparquet-writer|string-width|wrap-ansi|strip-ansi|ansi-regex|ansi-styles|get-east-asian-width)(\/|$)/

/** What `require` does not have, and its names in src/commonjs.cjs. */
const replaced = {
  'import.meta.url': 'ownAddress',
  'import.meta.resolve': 'commonjs.resolve',
}

const forRequire = {
  name: 'for-require',
  async load(path) {
    if (!path.endsWith('.ts')) return null
    // The bundler follows only a plain `require`.
    const plainRequire = (call, name) => (onlyEsModules.test(name) ? `require("${name}")` : call)
    const code = (await compile(path, replaced)).replace(/createRequire\(ownAddress\)\("(.+?)"\)/g, plainRequire)
    const address = `const ownAddress = commonjs.addressOf(${JSON.stringify(compiledName(path))});\n`
    // Modules of this package that are named by a path stay `import()`: the bundler joins them.
    return { code: address + code.replace(/\bimport\((?!"\.)/g, 'commonjs.load('), moduleType: 'js' }
  },
}

/** Where TypeScript looks for the types of a module's CommonJS form. They are those of the ES module. */
function typesOf(module, dist) {
  const name = compiledName(module)
  const path = join(dist, 'commonjs', name.replace(/\.js$/, '.d.cts'))
  return [path, `export * from '${relative(dirname(path), join(dist, name))}'\n`]
}

/** @returns the files that it wrote below `dist` */
export async function bundleCommonJs(dist) {
  const entries = [...publishedModules(), ...loadedByAddress()]
  const joined = await rolldown({
    cwd: root,
    platform: 'node',
    input: Object.fromEntries(entries.map((file) => [compiledName(file).replace(/\.js$/, ''), file])),
    external: (id) => isPackage(id) && !onlyEsModules.test(id),
    plugins: [forRequire],
    preserveEntrySignatures: 'allow-extension',
    checks: { ineffectiveDynamicImport: false },
  })
  const folder = join(dist, 'commonjs')
  const { output } = await joined.generate({
    format: 'cjs',
    exports: 'named',
    esModule: true,
    entryFileNames: '[name].cjs',
    chunkFileNames: 'shared/[name]-[hash].cjs',
    minify: { compress: false, mangle: false, codegen: { removeWhitespace: true } },
    // The code of sites stays apart, because it needs optional packages.
    codeSplitting: { groups: [{ name: 'tutti', test: (id) => !/[\\/]src[\\/]sites[\\/]\w+[\\/]/.test(id) }] },
    intro: ({ fileName }) =>
      `const commonjs = require(${JSON.stringify(relative(dirname(join(folder, fileName)), join(dist, 'commonjs.cjs')))});`,
  })
  const files = [
    ...output.map(({ fileName, code }) => [join(folder, fileName), code]),
    ...publishedModules().map((module) => typesOf(module, dist)),
  ]
  for (const [path, code] of files) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, code)
  }
  return files.map(([path]) => path)
}
