/**
 * Applies the marks of tests/slow.ts. scripts/test.mjs sets `TUTTI_TESTS` to `quick` (skip the slow tests) or `slow` (skip the others).
 * Without that variable, all tests run.
 */
import { type RunnerTask, type RunnerTestFile, type RunnerTestSuite, TestRunner, type VitestTestRunner } from 'vitest'
// Vitest would run a setup file again for each test file of a shared process, and the copies would slow every comparison.
import './equal-arrays.ts'
import { isSlowFile } from './slow.ts'

const willRun = ({ mode }: RunnerTask): boolean => mode === 'run' || mode === 'queued'

/** Skips the tests below `suite` that belong to the other set, and returns them. */
function keepOnly(set: 'quick' | 'slow', suite: RunnerTestSuite, isSlowSuite: boolean): RunnerTask[] {
  const skipped: RunnerTask[] = []
  for (const task of suite.tasks.filter(willRun)) {
    const isSlow = isSlowSuite || isMarked(task, suite)
    if (task.type === 'suite') skipped.push(...keepOnly(set, task, isSlow))
    else if (isSlow !== (set === 'slow')) {
      task.mode = 'skip'
      task.meta.leftOut = true
      skipped.push(task)
    }
  }
  // Skipping the suite also skips its hooks.
  if (suite.tasks.length > 0 && !suite.tasks.some(willRun)) suite.mode = 'skip'
  return skipped
}

function isMarked(task: RunnerTask, suite: RunnerTestSuite): boolean {
  const { slow } = task.meta
  // Vitest copies the mark of a suite to its tasks, where the indices do not apply.
  if (slow === undefined || slow.group === suite.meta.slow?.group) return false
  const cases = suite.tasks.filter(({ meta }) => meta.slow?.group === slow.group)
  return !slow.except.includes(cases.indexOf(task))
}

export default class SlowRunner extends TestRunner {
  async onCollected(this: VitestTestRunner, files: RunnerTestFile[]): Promise<void> {
    const set = process.env['TUTTI_TESTS']
    if (set !== 'quick' && set !== 'slow') return
    const skipped = files.flatMap((file) => keepOnly(set, file, isSlowFile(file.name)))
    // The reporters received the list of tests before this hook.
    await this.onTaskUpdate?.(
      skipped.map(({ id, meta }) => [id, { state: 'skip' }, meta]),
      [],
    )
  }
}
