/** The workers that study series. They take turns, and exchange nothing. */
import type { RankModule } from '../../fabric/launch.ts'
import type { Frame } from './past.ts'
import { type Study, study, type Task } from './study.ts'

export const rankModule: RankModule<{ readonly tasks: readonly Task[]; readonly frame: Frame }, Study[]> = {
  *run(worker) {
    const { tasks, frame } = worker.job
    const studies: Study[] = []
    for (let at = worker.rank; at < tasks.length && !worker.stopRequested(); at += worker.worldSize) {
      studies.push(study(tasks[at], frame))
      // A worker that never yields counts as hanging.
      yield Promise.resolve()
    }
    return studies
  },
}
