import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { runCommand } from './start-command.ts'

it('prints a warning of the library as one plain line, although the command fits twice', async () => {
  const out = join(mkdtempSync(join(tmpdir(), 'tutti-warnings-')), 'run')
  const flags = ['--data', 'examples/customers.csv', '--estimator', 'svm', '--set', 'max-iter=1', '--out', out]
  const { exitCode, stderr } = await runCommand(['fit', ...flags])
  expect(exitCode).toBe(0)
  expect(stderr.match(/^warning: SVC: the fit stopped before the optimum/gm)).toHaveLength(1)
  expect(stderr).not.toMatch(/TuttiWarning|trace-warnings/)
})
