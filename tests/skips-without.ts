import { it } from 'vitest'
import { slow } from './slow.ts'

/**
 * Whether to skip the slow tests that need a program. In CI, a missing program also adds a failing test, so that a failed installation
 * is noticed. Call it at the top of a file or of a `describe`.
 */
export function skipsWithout(program: string, isInstalled: boolean, fix = 'npm run test:all installs it'): boolean {
  if (isInstalled) return false
  if (process.env['CI'] === 'true')
    it(`finds ${program}`, slow, () => {
      throw new Error(`set-up: CI needs ${program} (${fix})`)
    })
  else if (process.env['TUTTI_TESTS'] !== 'quick') console.log(`skipped: tests that need ${program} (${fix})`)
  return true
}
