#!/usr/bin/env node
// `npm test`: set-up if needed, then format and lint, promise rules, types, all tests. `npm test -- src/graph` narrows the tests to
// files whose path contains an argument. The last line is `N passed, N failed`; each check counts as one test.
import { spawn } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { at, commandOf, root, runNode } from './project.mjs'
import { setUp } from './setup.mjs'

const tally = { passed: 0, failed: 0, skipped: 0 }

const { ready, built } = await setUp({ forTests: true })
await check('set-up and build', () => ready && built)
if (ready) {
  await check('format and lint (biome)', () => succeeds([commandOf('@biomejs/biome', 'biome'), 'check', '--reporter=summary']))
  await check('promises (oxlint)', () => succeeds([commandOf('oxlint'), '--type-aware', '--report-unused-disable-directives']))
  await check('types (tsc)', () => succeeds([at('scripts/check-types.mjs')]))
  await runTests(process.argv.slice(2))
}
if (tally.skipped > 0) console.log(`${tally.skipped} skipped: each says why above or in its file`)
console.log(`${tally.passed} passed, ${tally.failed} failed`)
process.exitCode = tally.failed > 0 ? 1 : 0

async function check(title, passes) {
  const started = performance.now()
  const ok = await passes()
  tally[ok ? 'passed' : 'failed']++
  console.log(`${ok ? '✓' : '✗'} ${title} (${((performance.now() - started) / 1000).toFixed(1)} s)`)
}

/** Runs `node` beside this process. @returns whether it ended with 0 */
function succeeds(args) {
  return new Promise((resolve) => {
    spawn(process.execPath, args, { cwd: root, stdio: 'inherit' }).on('close', (status) => resolve(status === 0))
  })
}

/** Runs Vitest and adds its own count. A file that cannot be loaded, an unhandled error and a crash of the runner each count as a failure. */
async function runTests(filters) {
  const output = at('.build/vitest.json')
  rmSync(output, { force: true })
  // One folder for what tests write, so that nothing of it stays. Its name is short: Open MPI puts sockets below it.
  const temporary = mkdtempSync(join(tmpdir(), 'tutti-'))
  const vitest = [commandOf('vitest'), 'run', '--reporter=default', '--reporter=json', `--outputFile.json=${output}`]
  const status = runNode([...vitest, ...filters], { env: { ...process.env, TMPDIR: temporary } })
  rmSync(temporary, { recursive: true, force: true, maxRetries: 5 })
  if (!existsSync(output)) {
    await check('tests (vitest ended without a result)', () => false)
    return
  }
  const result = JSON.parse(readFileSync(output, 'utf8'))
  const notLoaded = result.testResults.filter(
    (file) => file.status === 'failed' && !file.assertionResults.some((test) => test.status === 'failed'),
  )
  for (const file of notLoaded) console.log(`✗ ${file.name}: ${file.message.split('\n')[0]}`)
  tally.passed += result.numPassedTests
  tally.failed += result.numFailedTests + notLoaded.length
  tally.skipped += result.numPendingTests + result.numTodoTests
  const unexplained = status !== 0 && result.numFailedTests + notLoaded.length === 0
  if (unexplained) await check('tests (vitest reported an error outside any test)', () => false)
  if (result.numTotalTests === 0) await check('tests (none found)', () => false)
}
