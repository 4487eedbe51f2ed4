/** Chooses the scales of a run once, before its workers start. They are part of its checkpoints and of its policies. */
import { errorFromJSON } from '../../base/errors.ts'
import { present } from '../../base/present.ts'
import { readManifest } from '../../engine/checkpoint/checkpoint.ts'
import type { RunRecord } from '../../engine/records/record.ts'
import { launch } from '../../fabric/launchers/index.ts'
import { Model } from '../../nn/model.ts'
import { agentInput } from '../../systems/reinforcement/parts/agent.ts'
import { actionScale, observationScale, rewardOffset, rewardScale } from '../../systems/reinforcement/parts/units/choose-scales.ts'
import type { RandomPlay } from '../../systems/reinforcement/parts/units/random-play.ts'
import type { Scales } from '../../systems/reinforcement/parts/units/scales.ts'
import type { RunOptions } from '../options/spec.ts'
import { type AgentPlan, type AgentSpec, learnsTable } from './plan-agent.ts'
import { warn } from '../../base/warn.ts'

/** The scales of a run. */
export interface Scaling {
  /** It is absent if all numbers are used as they are. */
  readonly scales?: Scales
  /** A larger return shows that the measurement has missed the main rewards. */
  readonly plausibleReturn?: number
}

/** The networks of `nn.actorCritic` and `nn.dqn`. Any other model of the user may already convert the units itself. */
const plainModels = ['actor-critic', 'dqn']

/** Options of systems in the units of the rewards. If the user sets one, the rewards keep their units. */
const inRewardUnits = ['minReturn', 'maxReturn', 'temperature', 'valueClipRange']

/** Built-in environments are never scaled, and a resumed run keeps the scales of its checkpoint. */
export async function scalingOf(plan: AgentPlan, spec: AgentSpec, options: RunOptions): Promise<Scaling> {
  const { job, environment, agent } = plan
  const resume = job.checkpoint?.resume
  if (resume !== undefined) return present({ scales: readManifest(resume).state['scales'] as Scales | undefined })
  if (typeof agentInput(job.input).environment === 'string' || environment.rescale === false) return {}
  const play = await measure(plan, spec, options)
  if (play === undefined) return {}
  // A table learns the same from rewards of any size.
  const needed: Scales = learnsTable(agent)
    ? {}
    : present({
        observations: observationScale(environment, play),
        actions: agent.hasUnboundedActions ? actionScale(environment) : undefined,
        rewards: rewardScale(environment, play),
      })
  const scales = allowed(needed, plan, spec)
  if (rewardOffset(play) > 100 && !scales.rewards?.centre)
    warnOf(plan, 'its rewards differ by less than 1% of their size, so the agent may learn little (subtract their constant part)')
  const coarse = play.low.findIndex((least, i) => Math.abs(least) > 2 ** 20 && Math.abs(play.high[i]! / least - 1) < 2 ** -20)
  if (coarse >= 0)
    warnOf(plan, `value ${coarse} of its observations is so large that float32 may lose its changes (subtract its constant part)`)
  const plausibleReturn = learnsTable(agent) ? undefined : 100 * Math.max(play.largestReturn, 10 * (needed.rewards?.unit ?? 1))
  return present({ scales: Object.keys(scales).length > 0 ? scales : undefined, plausibleReturn })
}

/** Warns if a run has met rewards that are far larger than those of the measurement. */
export function checkReturns(plan: AgentPlan, { plausibleReturn = Number.POSITIVE_INFINITY }: Scaling, { metrics }: RunRecord): void {
  const returns = metrics.map((row) => (row.kind === 'evaluation' ? row.metric : (row.acting?.trainingReturn ?? 0)))
  if (!returns.some((each) => Math.abs(each) > plausibleReturn)) return
  const fix = 'divide them so that the largest is about 1, and set rescale to false in the environment'
  warnOf(plan, `its rewards are far larger than random actions showed, so the agent may have learned badly (${fix})`)
}

/** Leaves out, with a warning, the scales that could contradict the user's own code or options. */
function allowed(needed: Scales, plan: AgentPlan, { model, systemOptions = {} }: AgentSpec): Scales {
  const ownSystem = 'path' in plan.job.learner ? 'system' : undefined
  const ownModel = model instanceof Model && !plainModels.includes(model.name) ? 'model' : undefined
  const ownOption = inRewardUnits.find((name) => Reflect.get(systemOptions, name) !== undefined)
  const reasons = { observations: ownSystem ?? ownModel, actions: ownSystem ?? ownModel, rewards: ownSystem ?? ownOption }
  const scales = { ...needed }
  for (const name of Object.keys(needed) as (keyof Scales)[]) {
    if (reasons[name] === undefined) continue
    delete scales[name]
    const fix = 'scale them to about −1 to 1; if they suit your code, set rescale to false in the environment'
    warnOf(plan, `its ${name} are not scaled, because the run has your own ${reasons[name]}, so the agent may learn little (${fix})`)
  }
  return scales
}

/** Returns undefined if the worker has failed, because the run will report that. @throws if a call hangs, or the signal is aborted */
async function measure({ job }: AgentPlan, { timeoutMs }: AgentSpec, { signal }: RunOptions): Promise<RandomPlay | undefined> {
  const { results, error } = await launch<object, RandomPlay>({
    fabric: 'threads',
    workers: 1,
    module: new URL('./random-play-module.js', import.meta.url),
    job: { input: job.input, seed: job.seed },
    ...present({ timeoutMs, signal }),
  })
  if (error?.code === 'COLLECTIVE_TIMEOUT' || error?.code === 'ABORT') throw errorFromJSON(error)
  return results[0]
}

function warnOf({ environment }: AgentPlan, text: string): void {
  warn(`${environment.id}: ${text}`)
}
