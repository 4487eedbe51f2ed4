#!/usr/bin/env node
// Sets up the clone if needed, then runs the checks (format, lint, types) and the tests. Each check counts as one test.
//   npm test                 the checks and the quick tests (tests/slow.ts describes the sets)
//   npm test -- PATH…        the checks, and all tests in the files whose path contains a PATH
//   npm test -- --failed     the checks and test files that have failed, until they pass
//   npm run test:slow        only the slow tests
//   npm run test:release     only the tests that CI leaves out
//   npm run test:all         the checks and all tests
// It prints the progress and the failures, and writes everything else to .build/tests-SET.log. The last line is always `N passed, N failed`.
import { closeSync, existsSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { at, commandOf, readJson, root, run } from './project.mjs'
import { setUp } from './setup.mjs'
import { readFailures, rememberOutcome } from './test-failures.mjs'
import { recordTime, timesFile } from './test-times.mjs'

/** The arguments of `node` for each check. They can be found only after the set-up. */
const allChecks = {
  'format and lint (biome)': () => [commandOf('@biomejs/biome', 'biome'), 'check', '--reporter=summary'],
  'promises (oxlint)': () => [commandOf('oxlint'), '--type-aware', '--report-unused-disable-directives'],
  'types (tsc)': () => [at('scripts/check-types.mjs')],
}
/** The filter that matches all test files. */
const everyFile = '.test.ts'

const args = process.argv.slice(2)
const { set, checks, filters } = args.includes('--failed') ? failedWork() : askedWork()
const tally = { passed: 0, failed: 0 }

mkdirSync(at('.build'), { recursive: true })
rmSync(timesFile(set), { force: true })
const { ready, built } = await setUp({ needs: ['run', 'test', ...(set === 'quick' ? [] : ['slow test'])] })
recordTime(set, 'set-up', process.uptime())
if (set === 'quick' || set === 'all' || !built) count('set-up and build', ready && built)
if (ready) await Promise.all(checks.map(runCheck))
if (ready && filters.length > 0) await runTests()
if (tally.failed > 0) printFailures()
console.log(`Finished in ${process.uptime().toFixed(0)} s.`)
console.log(`${tally.passed} passed, ${tally.failed} failed`)
process.exitCode = tally.failed > 0 ? 1 : 0

function askedWork() {
  const paths = args.filter((argument) => !['--all', '--slow', '--release'].includes(argument))
  const filters = paths.length > 0 ? paths : [everyFile]
  const onlySet = ['slow', 'release'].find((name) => args.includes(`--${name}`))
  if (onlySet !== undefined) return { set: onlySet, checks: [], filters }
  return { set: args.length === 0 ? 'quick' : 'all', checks: Object.keys(allChecks), filters }
}

/** Whole files run again, because a test may need the earlier tests of its file. */
function failedWork() {
  const others = args.filter((argument) => argument !== '--failed' && argument !== '--all')
  if (others.length > 0) {
    console.error(`test: --failed chooses the tests itself — expected no other argument, got ${others.join(' ')}`)
    process.exit(2)
  }
  const failures = readFailures()
  if (failures.length === 0) console.log('No failed check or test is recorded, so only the set-up runs.')
  const tests = failures.filter(({ kind }) => kind !== 'check')
  const [first = 'quick', second] = new Set(tests.map(({ set }) => set))
  return {
    set: second === undefined ? first : 'all',
    checks: Object.keys(allChecks).filter((title) => failures.some(({ name }) => name === title)),
    filters: tests.map(({ name }) => name),
  }
}

function count(title, hasPassed) {
  tally[hasPassed ? 'passed' : 'failed']++
  console.log(`${hasPassed ? '✓' : '✗'} ${title} (after ${process.uptime().toFixed(0)} s)`)
}

/** Runs `node`, and writes its output to `log`. The child reaches the terminal only through file descriptor 3. */
async function runLogged(nodeArgs, log, env = process.env) {
  const file = openSync(log, 'w')
  const status = await run(process.execPath, nodeArgs, { stdio: ['ignore', file, file, 1], env })
  closeSync(file)
  return { hasPassed: status === 0, output: stripVTControlCharacters(readFileSync(log, 'utf8')) }
}

async function runCheck(title, number) {
  const started = performance.now()
  const { hasPassed, output } = await runLogged(allChecks[title](), at(`.build/check-${number}.log`))
  if (!hasPassed) console.log(output)
  count(title, hasPassed)
  rememberOutcome({ kind: 'check', name: title }, hasPassed)
  recordTime(set, title, (performance.now() - started) / 1000)
}

/** Runs Vitest and adds its counts. A file that cannot be loaded, an unhandled error and a crash of Vitest each count as one failure. */
async function runTests() {
  const countsFile = at(`.build/counts-${set}.json`)
  const log = at(`.build/tests-${set}.log`)
  rmSync(countsFile, { force: true })
  // Tests write into one folder, which is removed afterwards. Its name is short, because Open MPI creates sockets in it.
  const temporary = mkdtempSync(join(tmpdir(), 'tutti-'))
  const reporters = ['default', at('scripts/progress-reporter.mjs')].map((name) => `--reporter=${name}`)
  const vitest = [commandOf('vitest'), 'run', ...reporters, ...filters]
  const { hasPassed, output } = await runLogged(vitest, log, { ...process.env, TMPDIR: temporary, TUTTI_TESTS: set })
  rmSync(temporary, { recursive: true, force: true, maxRetries: 5 })

  const { passed = 0, failed = 0, skipped = 0, failedOutsideFiles = true } = existsSync(countsFile) ? readJson(countsFile) : {}
  tally.passed += passed
  tally.failed += failed
  // If no file is to blame, or the build has failed, `--failed` repeats the whole selection. Flags for Vitest are not remembered.
  if (!filters.some((filter) => filter.startsWith('-')))
    for (const name of filters) rememberOutcome({ kind: 'filter', name, set }, built && !failedOutsideFiles)
  if (failed === 0 && (!hasPassed || passed === 0)) {
    console.log(output.split('\n').slice(-40).join('\n'))
    count(hasPassed ? 'tests (none ran)' : 'tests (Vitest failed outside any test)', false)
  }
  if (skipped > 0) console.log(`Skipped: ${skipped} tests that do not apply, or need something that is missing here.`)
  for (const reason of new Set(output.match(/(?<=^skipped: ).*/gm))) console.log(`  ${reason}`)
  if (set === 'quick') console.log('npm run test:slow runs the other tests of CI.')
  console.log(`${relative(root, log)} has the whole output, and ${relative(root, timesFile(set))} the time of each file.`)
}

function printFailures() {
  const names = new Set(readFailures().map(({ name }) => (name === everyFile ? 'all test files' : name)))
  if (names.size > 0) console.log(['npm test -- --failed repeats:', ...names].join('\n  '))
}
