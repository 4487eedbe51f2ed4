/**
 * Marks the tests that `npm test` leaves for `npm run test:all`. A test without a mark runs in both.
 * `npm test -- PATH` and `npx vitest run PATH` ignore the marks. tests/slow-runner.ts applies them.
 */
import type { TestOptions } from 'vitest'

declare module 'vitest' {
  interface TaskMeta {
    /** The mark of a test or suite. All cases of one `each` call have the same `group`. */
    slow?: { readonly group: number; readonly except: readonly number[] }
    /** Set if the test could run on this machine, but belongs to the other command. */
    leftOut?: boolean
  }
}

let groups = 0

/** Marks all cases of `it.each` or `describe.each` except those at the given indices: `it.each(fabrics)('…', slowExcept(0), …)`. */
export const slowExcept = (...except: number[]): TestOptions => ({ meta: { slow: { group: ++groups, except } } })

/** Marks a test or a suite: `it('…', slow, …)`, or `it('…', { ...slow, timeout }, …)`. */
export const slow = slowExcept()

/** Marks a test or a suite in a loop: `it('…', slowUnless(fabric === 'threads'), …)`. */
export const slowUnless = (isQuick: boolean): TestOptions => (isQuick ? {} : slow)

/** Files that `npm test` does not load at all. */
export const slowFiles: readonly string[] = [
  'tests/cli/claims.test.ts',
  'tests/cli/damaged-record.test.ts',
  'tests/data/long-text.test.ts',
  'tests/docs/commands.test.ts',
  'tests/hosts/faults.test.ts',
  'tests/hosts/own-rows.test.ts',
  'tests/pack/missing-packages.test.ts',
  'tests/systems/features.test.ts',
  'tests/systems/real-tables.test.ts',
]
