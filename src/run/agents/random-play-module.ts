/** The worker that measures an environment before a run. The driver does not, because it could not end a step that never returns. */
import type { RankModule } from '../../fabric/launch.ts'
import { environmentOf } from '../../systems/reinforcement/parts/agent.ts'
import { playRandomly, type RandomPlay } from '../../systems/reinforcement/parts/units/random-play.ts'

export const rankModule: RankModule<{ readonly input: object; readonly seed: number }, RandomPlay> = {
  *run({ job }) {
    return playRandomly(yield* environmentOf(job.input), job.seed)
  },
}
