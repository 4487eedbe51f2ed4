// Lets the large files of dist/shared load from V8's code cache (src/code-cache.ts). Each becomes a small module with the same imports
// and exports, a script with its code as one function, and the cache of that script.
import { readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { init, parse } from 'es-module-lexer/minimal'

/** A smaller file is parsed faster than two more files are read. */
const largeBytes = 30_000
/** The marks of es-module-lexer in `d`. Other values are the positions of calls of `import`. */
const [staticImport, importMeta] = [-1, -2]

/**
 * @param files - The modules that the bundler wrote
 * @returns the files that it has added
 */
export async function cacheLargeChunks(dist, files) {
  await init()
  const loader = join(dist, 'code-cache.js')
  const { writeCodeCache } = await import(pathToFileURL(loader).href)
  const loaderCode = readFileSync(loader, 'utf8')
  const mayUseLoader = (file) => file.startsWith(join(dist, 'shared')) && !loaderCode.includes(basename(file))
  const scripts = files.filter(mayUseLoader).flatMap((file) => {
    const code = readFileSync(file, 'utf8')
    if (code.length < largeBytes) return []
    const scriptFile = file.replace(/\.js$/, '.script.js')
    const { module, script } = split(code, basename(scriptFile))
    writeFileSync(scriptFile, script)
    writeFileSync(file, module)
    return scriptFile
  })
  return [...scripts, ...scripts.map((file) => writeCodeCache(file))]
}

/** The exports become constants. This is enough, because tests/layers.test.ts forbids `export let`. */
function split(code, scriptName) {
  const [imports, exports] = parse(code)
  const statements = imports.filter(({ d }) => d === staticImport).map(({ ss, se }) => code.slice(ss, se))
  const parameters = ['$meta', '$import', ...statements.flatMap(namesOf)].join(', ')
  let body = ''
  let done = 0
  for (const { d, ss, se } of imports.toSorted((a, b) => a.ss - b.ss)) {
    body += code.slice(done, ss) + (d === staticImport ? '' : d === importMeta ? '$meta' : '$import')
    done = d === staticImport || d === importMeta ? se : d
  }
  body += code.slice(done, code.lastIndexOf('\nexport {'))
  const locals = [...new Set(exports.map(({ ln }) => ln))].join(', ')
  return {
    script: inAscii(`(function (${parameters}) {'use strict';${body}\nreturn [${locals}];\n});\n`),
    module: [
      ...statements,
      `import { runScript as $runScript } from '../code-cache.js'`,
      'const [$meta, $import] = [import.meta, (url) => import(url)]',
      `const [${locals}] = $runScript(new URL('./${scriptName}', import.meta.url))(${parameters})`,
      `export { ${exports.map(({ ln, n }) => `${ln} as ${n}`).join(', ')} }\n`,
    ].join(';\n'),
  }
}

/** The names that an import statement declares. */
function namesOf(statement) {
  const clause = /^import (.*) from /s.exec(statement)?.[1] ?? ''
  return clause.split(',').flatMap((part) => /([\w$]+)[\s}]*$/.exec(part)?.[1] ?? [])
}

/** Node decodes ASCII several times faster, and stores it in half the memory. */
function inAscii(code) {
  return code.replace(/[\u0080-\uffff]/g, (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
