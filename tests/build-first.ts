/** Vitest's global setup for tests/: builds dist/ if a source has changed, because these tests import the built package. */
import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'

export function setup(): void {
  execFileSync(process.execPath, [fileURLToPath(new URL('../scripts/build.mjs', import.meta.url)), '--if-needed'], { stdio: 'inherit' })
}
