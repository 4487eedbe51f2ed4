import type { LostProcess } from '../../fabric/launch.ts'
import { kernelsFor } from '../../base/kernels/load.ts'
import type { ArrayOf, DType, F32 } from '../../base/memory/dtype.ts'
import type { Handle } from '../../base/memory/handle.ts'
import type { Segment } from '../../base/memory/segment.ts'
import { slotNames } from '../../nn/optimizer-spec.ts'
import { learningRateAt } from '../../nn/schedule.ts'
import { writeRescue } from '../checkpoint/rescue.ts'
import { sumsSlices, updatedLayout } from '../exchange/sum-plan.ts'
import type { TrainJob } from '../job/job.ts'
import { applyRule } from '../parameters/update-rule.ts'
import { declaredArrays } from '../program/program.ts'
import { readScoreState } from './evaluator.ts'
import { manifest, namedTensors } from './saver.ts'
import { StateMark } from './state-mark.ts'
import { rescuedState } from './surviving-state.ts'
import { upTo } from '../../base/up-to.ts'

/**
 * Saves the newest whole state of a process after a worker or the driver was lost. It runs in the control thread, because the rank threads
 * may be stuck. Every process saves, because none knows which others are still alive.
 */
export async function saveFromMemory(job: TrainJob, process: LostProcess): Promise<void> {
  const { checkpoint } = job
  const { worldSize } = process
  const kind = rescuedState(job, worldSize)
  if (checkpoint === undefined || kind === 'checkpoint') return
  const ranks = upTo(worldSize).flatMap((rank) => freezeRank(job, process, rank) ?? [])
  const step = Math.max(0, ...ranks.map((each) => each.step))
  const newest = ranks.filter((each) => each.step === step)
  // A thread that was lost during its update has left the shared replica half written.
  if (step === 0 || (job.sharesReplica && ranks.length < worldSize)) return
  if (job.sharesReplica) for (const late of ranks) if (late.step < step) updateSlice(job, process, late, newest[0] as FrozenRank)

  for (const { rank, score, scoredStep, ...flat } of kind === 'replicas' ? newest.slice(0, 1) : newest) {
    const described = manifest(job, step, worldSize, score, step % job.evaluateEvery === 0 && scoredStep !== step)
    await writeRescue(checkpoint.dir, described.perRank ? rank : undefined, described, namedTensors(job.layout, flat))
  }
}

type FrozenRank = NonNullable<ReturnType<typeof freezeRank>>

/** The arrays of a rank; undefined if it is in another process, or was stopped while it wrote them. */
function freezeRank(job: TrainJob, { segments, handles }: LostProcess, rank: number) {
  const segment = segments.model as Segment
  const view = <D extends DType>(dtype: D, label: string): ArrayOf[D] =>
    segment.view({ ...((handles[`${rank}/${label}`] ?? handles[`shared/${label}`]) as Handle), dtype })
  const flat = (label: string): F32 => view('float32', label)
  const marked = handles[`${rank}/state mark`] && new StateMark(segment, view('int32', 'state mark')).freeze()
  if (marked === undefined) return undefined
  return {
    ...marked,
    rank,
    parameters: flat(marked.isCopied ? 'scored parameters' : 'parameters'),
    gradients: flat('gradients'),
    slots: slotNames(job.optimizer).map(flat),
    best: job.keepBest ? flat('best parameters') : undefined,
    arrays: declaredArrays(job.program, false, (name) => flat(`array ${name}`)),
    score: readScoreState(view('float64', 'score')),
  }
}

/** Updates the slice of the shared replica that `late` did not reach. */
function updateSlice(job: TrainJob, process: LostProcess, late: FrozenRank, ahead: FrozenRank): void {
  const { optimizer, schedule, steps } = job
  const { parameters, slots, step } = ahead
  // A rank that is ahead still has the summed gradient, unless each rank got only its own slice.
  const { gradients } = sumsSlices(job) ? late : ahead
  const layout = updatedLayout(job, late.rank, process.worldSize)
  const rate = learningRateAt(schedule, optimizer.learningRate, step - 1, steps)
  applyRule(kernelsFor(process.segments.model as Segment), optimizer, layout, parameters, gradients, slots, rate, step, 0, layout.length)
}
