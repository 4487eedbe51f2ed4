import type { TrainJob } from '../job/job.ts'
import { type Instruction, type Loop, loopsIn, type Program } from '../program/program.ts'
import { simulate } from './simulate.ts'

/** Instructions that are simulated once, and how often they happen in the run. */
interface Part {
  readonly program: Program
  readonly times: number
}

/**
 * Predicts the mean number of bytes that a rank sends per step. Instructions that run every k-th step, or once at the end, are simulated
 * once and weighted by their frequency. Evaluations and checkpoints do not count. Messages that are sent only after a change count as
 * always sent.
 */
export async function expectedBytesPerStep(job: TrainJob, workers: number): Promise<number> {
  if (workers === 1) return 0
  let bytes = 0
  for (const { program, times } of partsOf(job)) {
    const { traffic } = await simulate({ ...job, program }, workers, { latencySeconds: 0, secondsPerByte: 0 })
    bytes += times * traffic.flatMap(({ links }) => [...links]).reduce((sum, link) => sum + link.bytes, 0)
  }
  return bytes / workers / job.steps
}

function partsOf({ program, steps }: TrainJob): Part[] {
  const only = (part: Partial<Program>): Program => ({ ...program, setup: [], body: [], drain: [], ...part })
  const parts: Part[] = [{ program: only({ drain: program.drain }), times: 1 }]
  let before = 0
  for (const each of program.body) {
    if (!('loop' in each) || each.loop !== 'repeat') continue
    const end = Math.min(each.times, steps)
    if ((each.by ?? 1) > 1) {
      const { body, by } = shortened(each)
      parts.push({ program: only({ body }), times: (end - before) / by })
    } else {
      for (const period of new Set([1, ...loopsIn(each.body).flatMap((inner) => (inner.loop === 'every' ? [inner.period] : []))]))
        parts.push({ program: only({ body: onlyEvery(period, each.body) }), times: Math.floor(end / period) - Math.floor(before / period) })
    }
    before = end
  }
  return parts
}

/** The instructions that run exactly every `period`-th pass. */
function onlyEvery(period: number, body: readonly Instruction[], isInside = period === 1): Instruction[] {
  return body.flatMap((each): Instruction[] => {
    if (!('loop' in each)) return isInside ? [each] : []
    if (each.loop === 'every') return each.period === period ? onlyEvery(period, each.body, true) : []
    return [{ ...each, body: onlyEvery(period, each.body, isInside) }]
  })
}

/** Shortens a pass that streams many batches through a pipeline. The loops of all ranks lose the same number of passes. */
function shortened({ body, by = 1 }: Loop & { readonly loop: 'repeat' }): { readonly body: readonly Instruction[]; readonly by: number } {
  const passes = loopsIn(body).flatMap((each) => (each.loop === 'repeat' ? [each.times] : []))
  const less = Math.max(0, Math.min(by, ...passes) - 1)
  const shorten = (inner: readonly Instruction[]): Instruction[] =>
    inner.map((each) => {
      if (!('loop' in each)) return each
      return { ...each, ...(each.loop === 'repeat' ? { times: each.times - less } : {}), body: shorten(each.body) }
    })
  return { body: shorten(body), by: by - less }
}
