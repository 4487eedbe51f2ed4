// V8 compiles a function at its first call, so a new code cache has little more than the top level of its file. This script runs tiny
// jobs, and adds the functions that they call. It writes the caches for the V8 flags of its process.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isMainThread } from 'node:worker_threads'
import { cacheForFlags, extendCodeCaches, writeCodeCache } from '../dist/code-cache.js'
import { at, filesBelow } from './project.mjs'

const jobs = ['--system bsp --workload mlp/waveform --steps 2', '--system lin-ols --workload ols/linear-small']
const common = '--rows 500 --workers 2 --fabric threads --force --out run'
const timeoutMs = 30_000

/** Runs in the thread that has just been the first worker. */
export const rankModule = {
  *run() {
    extendCodeCaches()
  },
}

if (isMainThread) {
  const [side] = process.argv.slice(2)
  // The launcher imports this file too, so its top level must not wait.
  if (side !== undefined) void warm(side)
  else if (process.execArgv.length === 0 || writeMissingCaches()) warmBothSides()
}

/** The build has written the caches for the usual flags, but not for others. @returns whether a cache was missing */
function writeMissingCaches() {
  const missing = filesBelow(at('dist/shared')).filter((file) => file.endsWith('.script.js') && !existsSync(cacheForFlags(file)))
  for (const file of missing) writeCodeCache(file, cacheForFlags(file))
  return missing.length > 0
}

/** A thread can save only the functions that it has loaded or compiled, so the driver starts from the caches of a worker. */
function warmBothSides() {
  const cwd = mkdtempSync(join(tmpdir(), 'tutti-build-'))
  // The jobs must not leave their measurements in the user's cache.
  const env = { ...process.env, XDG_CACHE_HOME: cwd, TUTTI_OFFLINE: '1' }
  // If the jobs cannot run here, the caches stay as they are, and `tutti doctor` names the cause.
  for (const side of ['worker', 'driver'])
    spawnSync(process.execPath, [...process.execArgv, fileURLToPath(import.meta.url), side], {
      cwd,
      env,
      stdio: 'ignore',
      timeout: timeoutMs,
      killSignal: 'SIGKILL',
    })
  rmSync(cwd, { recursive: true, force: true })
}

async function warm(side) {
  const { runCli } = await import('../dist/cli/program.js')
  for (const job of jobs) await runCli(`run ${job} ${common}`.split(' '), process)
  if (side === 'driver') return extendCodeCaches()
  const { launch } = await import('../dist/fabric/index.js')
  await launch({ fabric: 'threads', workers: 1, module: new URL(import.meta.url), job: undefined, keepThreads: true })
}
