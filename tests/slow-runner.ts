/** Applies the marks of tests/slow.ts. scripts/test.mjs names a set in `TUTTI_TESTS`. Without a set, all tests run. */
import { type RunnerTask, type RunnerTestFile, type RunnerTestSuite, TestRunner, type VitestTestRunner } from 'vitest'
// Vitest would run a setup file again for each test file of a shared process, and the copies would slow every comparison.
import './equal-arrays.ts'
import { setOfFile, sets, type TestSet } from './slow.ts'

const willRun = ({ mode }: RunnerTask): boolean => mode === 'run' || mode === 'queued'
const later = (one: TestSet, other: TestSet): TestSet => (sets.indexOf(one) > sets.indexOf(other) ? one : other)

/** Skips the tests below `suite` that belong to other sets, and returns them. */
function keepOnly(wanted: TestSet, suite: RunnerTestSuite, setOfSuite: TestSet): RunnerTask[] {
  const skipped: RunnerTask[] = []
  for (const task of suite.tasks.filter(willRun)) {
    const set = later(setOfSuite, markedSet(task, suite))
    if (task.type === 'suite') skipped.push(...keepOnly(wanted, task, set))
    else if (set !== wanted) {
      task.mode = 'skip'
      task.meta.leftOut = true
      skipped.push(task)
    }
  }
  // Skipping the suite also skips its hooks.
  if (suite.tasks.length > 0 && !suite.tasks.some(willRun)) suite.mode = 'skip'
  return skipped
}

function markedSet(task: RunnerTask, suite: RunnerTestSuite): TestSet {
  const { mark } = task.meta
  // Vitest copies the mark of a suite to its tasks, where the indices do not apply.
  if (mark === undefined || mark.group === suite.meta.mark?.group) return 'quick'
  const cases = suite.tasks.filter(({ meta }) => meta.mark?.group === mark.group)
  return mark.cases.includes(cases.indexOf(task)) ? mark.setOfCases : mark.setOfOthers
}

export default class SlowRunner extends TestRunner {
  async onCollected(this: VitestTestRunner, files: RunnerTestFile[]): Promise<void> {
    const wanted = sets.find((set) => set === process.env['TUTTI_TESTS'])
    if (wanted === undefined) return
    const skipped = files.flatMap((file) => keepOnly(wanted, file, setOfFile(file.name)))
    // The reporters received the list of tests before this hook.
    await this.onTaskUpdate?.(
      skipped.map(({ id, meta }) => [id, { state: 'skip' }, meta]),
      [],
    )
  }
}
