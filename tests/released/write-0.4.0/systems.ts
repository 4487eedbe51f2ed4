/** Writes the checkpoints of many systems, and the summaries of 0.4.0 after it has continued from them. */
import { readdirSync, rmSync } from 'node:fs'
import { systemRuns } from '../programs/0.4.0/systems.ts'
import { tidy, writeAnswers } from './folder.ts'

const answers: Record<string, unknown> = {}
for (const [system, run] of systemRuns) {
  const out = `checkpoints/${system}`
  await run({ out })
  for (const name of readdirSync(out)) if (!['checkpoint', 'config.json'].includes(name)) rmSync(`${out}/${name}`, { recursive: true })
  const { steps, resumedAt, finalMetric } = (await run({ out: 'resumed', resume: out })).summary
  answers[system] = { steps, resumedAt, finalMetric }
  rmSync('resumed', { recursive: true })
}
tidy()
writeAnswers('checkpoints.json', answers)
