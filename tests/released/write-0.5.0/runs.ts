/** Writes the interrupted runs of programs with 0.5.0, and the checkpoints of many systems. */
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { type RunEvent, readRun } from 'tutti'
import { runs } from '../programs/runs.ts'
import { systemRuns } from '../programs/0.5.0/systems.ts'
import { tidy, writeAnswers } from './folder.ts'

for (const [name, run] of Object.entries(runs)) {
  const out = `interrupted/${name}`
  // The workers may reach the end before they see the signal.
  while (!existsSync(out) || readRun(out).summary.status !== 'interrupted') {
    rmSync(out, { recursive: true, force: true })
    const stop = new AbortController()
    const onEvent = (event: RunEvent) => void ('step' in event && event.step > 0 && stop.abort())
    await run({ out }, { signal: stop.signal, onEvent }).catch((error) => {
      if (!stop.signal.aborted) throw error
    })
  }
}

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
