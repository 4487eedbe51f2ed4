#!/usr/bin/env node
// `npm run setup`: installs missing npm packages and system packages (as root on Debian and Ubuntu), and builds dist/ if needed.
import { fileURLToPath } from 'node:url'
import { reinstallOnnxruntime } from './onnxruntime.mjs'
import { installNodeModules, nodeModulesAreComplete } from './packages.mjs'
import { chooseSystemPackages, installSystemPackages } from './system-packages.mjs'
import { installHostImages, installTestPrograms } from './test-programs.mjs'

/**
 * Makes the clone ready to run.
 * @param needs - The uses whose missing system packages it installs: `run`, `test` and `slow test` (default: none)
 * @param again - Offer system packages although an earlier attempt failed or was declined
 * @param withTypes - Whether dist/ also needs its declarations
 * @returns `ready`: packages are installed; `built`: dist/ is complete as well
 */
export async function setUp({ needs = [], again = false, withTypes = true } = {}) {
  if (Number.parseInt(process.versions.node, 10) < 26) {
    process.stderr.write(`set-up: Node ${process.versions.node} is too old — expected 26 or newer (https://nodejs.org)\n`)
    return { ready: false, built: false }
  }
  const chosen = await chooseSystemPackages(needs, again)
  const building = installAndBuild(withTypes)
  // The build needs no system packages, so it does not wait for them.
  const [state] = await Promise.all([
    building,
    // In containers, a hook of `apt-get update` deletes the downloads of another apt-get, so the images wait.
    installSystemPackages(chosen).then(() => needs.includes('slow test') && installHostImages()),
    needs.includes('slow test') && installTestPrograms(building),
  ])
  return state
}

async function installAndBuild(withTypes) {
  if (!nodeModulesAreComplete()) {
    const installing = installNodeModules()
    const [ready, hasOnnxruntime] = await Promise.all([installing, reinstallOnnxruntime(installing)])
    if (!ready || !hasOnnxruntime) return { ready, built: false }
  }
  const { buildIfNeeded } = await import('./build.mjs')
  return { ready: true, built: await buildIfNeeded({ withTypes }) }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const { ready, built } = await setUp({ needs: ['run'], again: true })
  if (ready && built) process.stderr.write('set-up complete\n')
  process.exitCode = ready && built ? 0 : 1
}
