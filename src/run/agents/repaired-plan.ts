/** Tutti 0.3.0 put the file of the environment into the fingerprint of a checkpoint. After a repair, its other parts are compared one by one. */
import { isDeepStrictEqual } from 'node:util'
import { readManifest, readTensors, refusalOf } from '../../engine/checkpoint/checkpoint.ts'
import { readConfig } from '../../engine/records/run-folder.ts'
import type { AgentPlan } from './plan-agent.ts'

/**
 * Returns a plan that accepts the checkpoint of the run in `folder`, if that run had the same system, options and environment id.
 * @throws {CheckpointError} if the parameters have other shapes. They are the only record of the spaces in such a checkpoint.
 */
export function repairedPlan(plan: AgentPlan, folder: string, checkpoint: string): AgentPlan {
  const { job, described, environment, agent } = plan
  const first = readConfig(folder)
  if (first?.system !== described.system || first.options['environment'] !== environment.id) return plan
  const options = JSON.parse(JSON.stringify(job.options)) as typeof job.options
  if (Object.entries(first.systemOptions).some(([name, value]) => !isDeepStrictEqual(value, options[name]))) return plan

  const manifest = readManifest(checkpoint)
  const saved = readTensors(checkpoint, manifest, 0)
  const { parameters } = agent.grownModel?.(environment, saved) ?? plan.model
  const shapes = new Map(parameters.map(({ name, shape }) => [name, shape]))
  // The names of all other tensors contain a colon.
  for (const name of [...shapes.keys(), ...Object.keys(saved).filter((each) => !each.includes(':'))]) {
    const [before, now] = [saved[name]?.shape, shapes.get(name)].map((shape) => (shape ? `of shape [${shape.join(', ')}]` : 'absent'))
    if (before !== now) throw refusalOf(checkpoint)(name, before, `it ${now}`, 'keep the observations, the actions and the model')
  }
  process.emitWarning(
    'resume: the file of the environment has changed since the checkpoint, and the run uses the new one (keep the model and the bounds of the actions, because a checkpoint of 0.3.0 records only shapes)',
    'TuttiWarning',
  )
  return { ...plan, job: { ...job, formerHashes: [manifest.programHash] } }
}
