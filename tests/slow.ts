/**
 * Each test is in one of three sets: `quick` (`npm test`), `slow` (the rest of CI) or `release` (`npm run test:release`). The ending of a
 * file chooses its set: `.slow.test.ts`, `.release.test.ts`, or else `quick`. These marks move single tests or suites to a later set.
 * `npm test -- PATH` and `npx vitest run PATH` run all sets. tests/slow-runner.ts applies the marks.
 */
import type { TestOptions } from 'vitest'

export const sets = ['quick', 'slow', 'release'] as const
export type TestSet = (typeof sets)[number]

export const setOfFile = (file: string): TestSet => sets.find((set) => file.endsWith(`.${set}.test.ts`)) ?? 'quick'

declare module 'vitest' {
  interface TaskMeta {
    /** The mark of a test or suite. All cases of one `each` call have the same `group`, and `cases` are indices into it. */
    mark?: { readonly group: number; readonly cases: readonly number[]; readonly setOfCases: TestSet; readonly setOfOthers: TestSet }
    /** Set if the test could run on this machine, but belongs to another set. */
    leftOut?: boolean
  }
}

let groups = 0

function mark(cases: number[], setOfCases: TestSet, setOfOthers: TestSet): TestOptions {
  return { meta: { mark: { group: ++groups, cases, setOfCases, setOfOthers } } }
}

/** Marks all cases of `it.each` or `describe.each` except those at the given indices: `it.each(fabrics)('…', slowExcept(0), …)`. */
export const slowExcept = (...cases: number[]): TestOptions => mark(cases, 'quick', 'slow')
export const releaseExcept = (...cases: number[]): TestOptions => mark(cases, 'quick', 'release')

/** Marks the cases at the given indices as `slow`, and all others as `release`. */
export const slowSample = (...cases: number[]): TestOptions => mark(cases, 'slow', 'release')

/** Marks a test or a suite: `it('…', slow, …)`, or `it('…', { ...slow, timeout }, …)`. */
export const slow = slowExcept()
export const release = releaseExcept()

/** Marks a test or a suite in a loop: `it('…', releaseUnless(fabric === 'threads'), …)`. */
export const slowUnless = (stays: boolean): TestOptions => (stays ? {} : slow)
export const releaseUnless = (stays: boolean): TestOptions => (stays ? {} : release)
