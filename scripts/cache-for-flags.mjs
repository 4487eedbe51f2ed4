// Saves the bytecode of dist/ for the V8 flags of this process. Without it, each process and thread of the tests would parse the package.
import { existsSync } from 'node:fs'
import { cacheForFlags, writeCodeCache } from '../dist/code-cache.js'
import { at, filesBelow } from './project.mjs'

for (const file of filesBelow(at('dist/shared'))) {
  const cache = cacheForFlags(file)
  if (file.endsWith('.script.js') && !existsSync(cache)) writeCodeCache(file, cache)
}
