import { upTo } from '../../base/up-to.ts'
import type { RankEnvironment } from '../../fabric/launch.ts'
import { learningRateAt } from '../../nn/schedule.ts'
import type { TrainJob } from '../job/job.ts'
import { instructionsOf, type Program } from '../program/program.ts'
import type { StepClock } from '../program/step-clock.ts'

/** Minimum time between two step events, in seconds of the train clock. */
const reportEverySeconds = 0.1

/** Returns a function that reports a step to the driver, at most once and at a limited rate. It does nothing on all ranks but one. */
export function stepReports(job: TrainJob, rank: RankEnvironment, clock: StepClock): (step: number, loss: number) => void {
  if (rank.rank !== firstWithLoss(job.program, rank.worldSize)) return () => {}
  const { steps } = job
  let lastTime = Number.NEGATIVE_INFINITY
  let lastStep = 0
  return (step, loss) => {
    const time = clock.trainSeconds
    if (step === lastStep || (step !== steps && time - lastTime < reportEverySeconds)) return
    lastTime = time
    lastStep = step
    const learningRate = learningRateAt(job.schedule, job.optimizer.learningRate, step - 1, steps)
    rank.emit({ type: 'step', step, steps, epoch: step / job.stepsPerEpoch, samples: step * job.globalBatchSize, time, loss, learningRate })
  }
}

/** The first rank that computes a loss. */
function firstWithLoss(program: Program, worldSize: number): number {
  const { pieces } = program
  if (pieces === undefined) return 0
  const losses = (rank: number): boolean =>
    [...instructionsOf(program, rank)].some((each) => each.do === 'run' && pieces[each.piece]?.outputs.some(({ name }) => name === 'loss'))
  return upTo(worldSize).findIndex(losses)
}
