/** Writes the interrupted runs of 0.4.0, and what that release learns when it resumes them. */
import { cpSync, rmSync } from 'node:fs'
import { type RunEvent, readRun } from 'tutti'
import { runs } from '../programs/0.4.0/runs.ts'
import { folder, tidy, writeAnswers } from './folder.ts'

process.env['TUTTI_SCRATCH_ABOVE'] = '0'

/** The workers may reach the end before they see the signal, although their link is slow. */
async function interrupt(name: string, out: string): Promise<void> {
  for (let attempt = 0; attempt < 20; attempt++) {
    rmSync(out, { recursive: true, force: true })
    const stop = new AbortController()
    const onEvent = (event: RunEvent) => void ('step' in event && event.step >= 20 && stop.abort())
    await runs[name](folder, { out, network: { latencyMs: 20 } }, { signal: stop.signal, onEvent }).catch((error) => {
      if (!stop.signal.aborted) throw error
    })
    if (readRun(out).summary.status === 'interrupted') return
  }
  throw new Error(`${name} always ran to its end`)
}

const answers: Record<string, unknown> = {}
for (const [name, run] of Object.entries(runs)) {
  await interrupt(name, `interrupted/${name}`)
  cpSync(`interrupted/${name}`, 'resumed', { recursive: true })
  const learned = await run(folder, { out: 'resumed', resume: 'resumed' })
  const { steps, resumedAt } = readRun('resumed').summary
  answers[name] = { steps, resumedAt, learned }
  rmSync('resumed', { recursive: true })
}
tidy()
writeAnswers('resumed.json', answers)
