/** Reinforcement learning: `train` with an environment instead of a dataset. */
import { join } from 'node:path'
import { GraphBuilder, type Value } from '../../nn/graph/builder.ts'
import { outputNamed } from '../../nn/graph/graph.ts'
import { Model } from '../../nn/model.ts'
import type { Scales } from '../../systems/reinforcement/parts/units/scales.ts'
import { Policy } from './policy.ts'
import { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { RunRecord } from '../../engine/records/record.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { animationFile } from '../../engine/records/run-folder.ts'
import type { NamedTensor } from '../../base/files/safetensors.ts'
import { checkReturns, type Scaling, scalingOf } from './agent-scales.ts'
import { BestKeeper, type BestPolicy, bestFile } from './best-policy.ts'
import { runJob } from '../launch/run-job.ts'
import type { RunEvent } from '../options/events.ts'
import type { RunOptions, SpreadOptions } from '../options/spec.ts'
import { type AgentPlan, type AgentSpec, planAgent } from './plan-agent.ts'
import { messageOf } from '../../base/errors.ts'
import { warn } from '../../base/warn.ts'

export { type AgentSpec, planAgent }

/**
 * The record of a run, and the trained agent.
 * @typeParam Action - `Float32Array` if the actions are continuous
 */
export interface AgentRun<Action = number> extends RunRecord {
  /** All learned arrays by name, including the optimiser state. */
  readonly learned: Readonly<Record<string, NamedTensor>>
  /** The policy at the end of the run. If the run stopped at `until.return`, it is the one that reached this return. */
  readonly policy: Policy<Action>
  /** The policy of the best evaluation. Systems that learn a table have none. */
  readonly best?: BestPolicy<Action>
  /** The run folder, if `out` was set. */
  readonly dir?: string
}

/** Whether `train` was given an environment. */
export function isAgentSpec(spec: object): spec is AgentSpec {
  return typeof spec === 'object' && spec !== null && 'environment' in spec
}

/** `train` with an environment. */
export async function trainAgent(spec: AgentSpec, options: RunOptions = {}): Promise<AgentRun> {
  let scaling: Scaling | undefined
  let keeper: BestKeeper | undefined
  const planJob = async (changes: SpreadOptions, first: AgentPlan | undefined): Promise<AgentPlan> => {
    // The default system depends on the number of workers.
    const plan = await planAgent({ ...spec, ...changes, ...(first && { system: first.system }) }, options)
    scaling ??= await scalingOf(plan, spec, options)
    const { scales } = scaling
    const { input, remembered } = plan.job
    const job = scales ? { ...plan.job, input: { ...input, scales }, remembered: { ...remembered, scales } } : plan.job
    const model = scaledModel(plan.model, scales)
    keeper ??= new BestKeeper(model, plan.environment, spec)
    return { ...plan, job, model }
  }
  const seen = (event: RunEvent): RunEvent => keeper?.take(event) ?? event
  let learned: AgentRun['learned'] = {}
  let policy: Policy | undefined
  const { record, plan } = await runJob(spec, { ...options, seen }, planJob, ([first], hasFailed, last) => {
    const { agent, environment, model: planned } = last
    const best = { [bestFile]: keeper?.best?.policy }
    if (hasFailed) return best
    learned = first?.state ?? {}
    const model = agent.grownModel?.(environment, learned) ?? planned
    const values = model.parameters.map(({ name }) => [name, learned[name]?.values as Float32Array])
    policy = new Policy(new TrainedModel(model, Object.fromEntries(values)), environment)
    return { 'model.onnx': policy, ...best }
  }).catch((error: unknown) => {
    throw keeper?.best && error instanceof Error ? Object.defineProperty(error, 'best', { value: keeper.best }) : error
  })
  checkReturns(plan, scaling ?? {}, record)
  const run = { ...record, policy: policy as Policy, learned, ...(keeper?.best && { best: keeper.best }) }
  return spec.out === undefined ? run : { ...run, ...(await writeAnimation(run.policy, spec.out)), dir: spec.out }
}

/** A failure, for example in the user's `draw`, is only a warning, because the caller must not lose the policy. */
async function writeAnimation(policy: Policy, dir: string): Promise<Pick<RunRecord, 'animation'>> {
  try {
    const animation = await policy.animate()
    replaceFile(join(dir, animationFile), new TextEncoder().encode(animation))
    return { animation }
  } catch (error) {
    warn(`${animationFile} was not written: ${messageOf(error)}`)
    return {}
  }
}

/** Builds the scales into the graph of a policy, so that it takes observations and returns actions in the units of its environment. */
function scaledModel(model: Model, { observations, actions }: Scales = {}): Model {
  if (!observations && !actions) return model
  const builder = new GraphBuilder()
  const values = new Map(model.graph.inputs.map(({ name, shape, dtype }) => [name, builder.input(name, shape, dtype)]))
  const known = (id: string): Value => values.get(id) as Value
  const apply = (op: 'add' | 'sub' | 'mul' | 'div', x: Value, numbers: readonly number[], layer: string): Value => {
    const shape = numbers.length === 1 ? [1] : x.shape.slice(1).map(Number)
    return builder.add(op, [x, builder.add('constant', [], { values: numbers, shape, dtype: 'float32' }, layer)], {}, layer)
  }
  if (observations) {
    const centred = apply('sub', known('state'), observations.centre, 'observation-scale')
    values.set('state', apply('div', centred, observations.unit, 'observation-scale'))
  }
  for (const { id, op, inputs, attrs, layer } of model.graph.nodes) values.set(id, builder.add(op, inputs.map(known), attrs, layer))
  let output = known(outputNamed(model.graph, 'output').value)
  if (actions) {
    // The columns after the action stay as they are.
    const padded = (first: readonly number[], rest: number) => Array.from({ length: Number(output.shape[1]) }, (_, i) => first[i] ?? rest)
    output = apply('add', apply('mul', output, padded(actions.unit, 1), 'action-scale'), padded(actions.centre, 0), 'action-scale')
  }
  builder.output('output', output)
  return new Model({ ...model.toJSON(), graph: builder.build() })
}
