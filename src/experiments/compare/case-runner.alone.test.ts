import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { syntheticRecord } from '../../../tests/compare/synthetic-record.ts'
import { summarizeRun } from '../../engine/records/summary.ts'
import { CaseRunner } from './case-runner.ts'
import type { PlannedCase } from './plan-cases.ts'
import { MachineWatch } from './quiet-machine.ts'
import { runCase } from './run-case.ts'
import { isNoisy } from './verdict/warnings.ts'

vi.mock('./run-case.ts')

/** Runs a simulated network that adds `timed` to a file of timings. @returns whether it counts as noisy */
async function simulate(timings: string, timed: string, slowdown: number): Promise<boolean> {
  vi.spyOn(MachineWatch.prototype, 'around').mockImplementation(async (run) => [await run(), { idleCores: 2, slowdown }])
  vi.mocked(runCase).mockImplementation(async () => {
    appendFileSync(timings, timed)
    return syntheticRecord({ paradigm: 'virtual' })
  })
  const runner = new CaseRunner({ cases: [], resume: true }, { deadline: Infinity, wantsQuiet: true }, undefined)
  const planned = { case: {}, plan: {}, facts: {}, timings } as PlannedCase
  const { value } = await runner.settle([planned], () => {}).next()
  return isNoisy(summarizeRun(value[1].record))
}

test('operations that were timed on a slowed machine make their run noisy, and are not shared', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'tutti-timings-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const file = join(dir, 'timings.json')
  expect(await simulate(file, 'slow', 1.5)).toBe(true)
  expect(await simulate(file, 'usual', 1)).toBe(false)
  expect(await simulate(file, 'slow', 1.5)).toBe(true)
  expect(await simulate(file, '', 1.5)).toBe(false)
  expect(readFileSync(file, 'utf8')).toBe('usual')
})
