/** Vitest's global setup for tests/: builds dist/ if a source has changed, because these tests import the built package. */
import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { TestProject } from 'vitest/node'

const script = (name: string) => fileURLToPath(new URL(`../scripts/${name}`, import.meta.url))

export function setup({ config }: TestProject): void {
  execFileSync(process.execPath, [script('build.mjs'), '--if-needed'], { stdio: 'inherit' })
  if (config.execArgv.length > 0) execFileSync(process.execPath, [...config.execArgv, script('warm-code-cache.mjs')], { stdio: 'inherit' })
}
