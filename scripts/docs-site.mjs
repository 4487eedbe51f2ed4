#!/usr/bin/env node
// `npm run docs:site`: builds the manual and the API reference into .build/site/, and checks their links.
import { existsSync } from 'node:fs'
import { at, fingerprint, isFresh, runNpm, writeStamp } from './project.mjs'
import { setUp } from './setup.mjs'
import { brokenLinks } from './site/broken-links.mjs'

function fail(...messages) {
  throw new Error(messages.join('\nsite: '))
}

/** TypeDoc has its own package, because it needs TypeScript 6, and `npm ci` should not wait for it. */
async function installTypeDoc() {
  const print = fingerprint([at('scripts/site/package-lock.json')])
  if (isFresh('typedoc', print) && existsSync(at('scripts/site/node_modules/typedoc'))) return
  process.stderr.write('installing TypeDoc with npm ci …\n')
  const status = await runNpm(['ci', '--prefer-offline'], { cwd: at('scripts/site') })
  if (status !== 0) fail('npm ci failed — the npm registry must be reachable (see the lines above)')
  writeStamp('typedoc', print)
}

try {
  if (!(await setUp()).built) fail('the build of dist/ failed (see the lines above)')
  await installTypeDoc()
  const { buildSite } = await import('./site/build-site.mjs')
  if (!(await buildSite(at('.build/site')))) fail('TypeDoc failed (see the lines above)')
  const broken = brokenLinks(at('.build/site'))
  if (broken.length > 0) fail(...broken)
  process.stdout.write('The site has no broken link. Open .build/site/index.html\n')
} catch (error) {
  process.stderr.write(`site: ${error.message}\n`)
  process.exitCode = 1
}
