// A reporter for Vitest that scripts/test.mjs uses. It prints each failure when it happens, and a line after each tenth of the files.
// It records the time and the outcome of each file, and writes the counts to .build/counts-SET.json.
import { writeFileSync, writeSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { relative, sep } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { at, root } from './project.mjs'
import { rememberOutcome } from './test-failures.mjs'
import { recordTime } from './test-times.mjs'

const set = process.env.TUTTI_TESTS
/** The log has the rest of a longer error. */
const mostErrorLines = 30

/** Standard output goes to the log, so scripts/test.mjs passes its own as file descriptor 3. */
const print = (line) => writeSync(3, `${line}\n`)
const nameOf = (path) => relative(root, path).replaceAll(sep, '/')

function linesOf({ name = 'Error', message, diff, stacks = [], cause }) {
  const text = stripVTControlCharacters([`${name}: ${message}`, cause?.message, diff].filter(Boolean).join('\n'))
  const places = stacks
    .filter(({ file }) => !/^node:|node_modules/.test(file))
    .slice(0, 3)
    .map(({ file, line }) => `at ${nameOf(file)}:${line}`)
  return [...text.split('\n').slice(0, mostErrorLines), ...places]
}

export default class ProgressReporter {
  #files = 0
  #done = 0
  #runsWholeFiles = true
  /** The times are seconds of one core, and more files than cores may run at once. */
  #coresPerFile = 1
  /** The start time of each file that has not ended, in ms. */
  #running = new Map()
  #counts = { passed: 0, failed: 0, skipped: 0, failedOutsideFiles: false }

  onInit(vitest) {
    this.#runsWholeFiles = vitest.config.testNamePattern === undefined
    this.#coresPerFile = Math.min(1, availableParallelism() / vitest.config.maxWorkers)
  }

  onTestRunStart(files) {
    this.#files = files.length
    print(`running ${files.length} test files …`)
  }

  onTestModuleQueued(file) {
    this.#running.set(file.moduleId, performance.now())
  }

  onTestCaseResult(test) {
    const { state, errors } = test.result()
    if (state === 'failed') this.#fail(test.module.moduleId, test.fullName, errors)
  }

  onTestSuiteResult(suite) {
    if (suite.errors().length > 0) this.#fail(suite.module.moduleId, suite.fullName, suite.errors())
  }

  onTestModuleEnd(file) {
    const name = nameOf(file.moduleId)
    if (file.errors().length > 0) this.#fail(file.moduleId, 'loading or a hook', file.errors())
    if (this.#runsWholeFiles) rememberOutcome({ kind: 'file', name, set }, file.state() !== 'failed')
    const ms = performance.now() - this.#running.get(file.moduleId)
    const inSeconds = (ms) => (this.#coresPerFile * ms) / 1000
    recordTime(set, name, inSeconds(ms), inSeconds(file.diagnostic().collectDuration))
    this.#running.delete(file.moduleId)
    const tenths = (done) => Math.floor((10 * done) / this.#files)
    if (tenths(this.#done) < tenths(++this.#done)) print(`  ${this.#done} of ${this.#files} files (${process.uptime().toFixed(0)} s)`)
  }

  onTestRunEnd(files, errors) {
    for (const error of errors) if (error.VITEST_TEST_PATH) this.#fail(error.VITEST_TEST_PATH, 'an unhandled error', [error])
    // A process that dies causes one error without a path.
    const others = errors.filter((error) => !error.VITEST_TEST_PATH)
    for (const path of this.#running.keys()) this.#fail(path, 'its process ended early', others.splice(0, 1))
    for (const error of others) this.#fail(undefined, 'an error outside the test files', [error])
    for (const test of files.flatMap((file) => [...file.children.allTests()])) {
      const { state } = test.result()
      if (state === 'passed') this.#counts.passed++
      else if (state === 'skipped' && !test.meta().leftOut) this.#counts.skipped++
    }
    writeFileSync(at(`.build/counts-${set}.json`), JSON.stringify(this.#counts))
  }

  #fail(path, title, errors) {
    this.#counts.failed++
    if (path === undefined) this.#counts.failedOutsideFiles = true
    else rememberOutcome({ kind: 'file', name: nameOf(path), set }, false)
    print(path === undefined ? `✗ ${title}` : `✗ ${nameOf(path)} > ${title}`)
    for (const line of errors.flatMap(linesOf)) print(`    ${line.slice(0, 500)}`)
  }
}
