/** Describes requests to the owner. */
import { offeredSystems } from '../shared/offered.ts'
import { type ModelKind, modelKinds } from '../shared/plan.ts'
import type { Request } from '../shared/request.ts'

export function modelKindOf(system: string): ModelKind | undefined {
  const family = offeredSystems().find(({ id }) => id === system)?.family
  return family && (Object.hasOwn(modelKinds, family) ? (family as ModelKind) : 'network')
}

function modelText(system: string): string {
  const kind = modelKindOf(system)
  return kind ? `${modelKinds[kind]} (${system})` : system
}

export const heldOutText = (tenths: number): string => `${tenths === 0 ? 'no' : `${10 * tenths} % of the`} rows held out`

export const privacyText = (epsilon: number | undefined): string =>
  epsilon === undefined ? '' : `, with differential privacy at epsilon ${epsilon}`

export function requestText(request: Request): string {
  if (request.task === 'overview') return 'list the tables and the budget'
  if (request.task === 'deliver') return `keep the model ${request.name}`
  const { table } = request
  if (request.task === 'describe') return `describe the columns of ${table}`
  if (request.task === 'propose') return `consider a plan for ${table}`
  const goal = `${request.target ? ` to predict ${request.target.name}` : ''}${privacyText(request.epsilon)}`
  if (request.task === 'train') return `train ${modelText(request.training.system)} on ${table}${goal}`
  if (request.task === 'score') return `score a model on ${table}${goal}`
  if (request.task === 'profile') return `check the columns of ${table}${goal}`
  return request.task === 'count' ? `count the rows of ${table}` : `sum statistics of the columns of ${table}`
}

export function requestDetails(request: Extract<Request, { columns: unknown }>): string[] {
  const rows = `columns: ${request.columns.map(({ name }) => name).join(', ')}; ${heldOutText(request.heldOut)}`
  if (request.task !== 'train') return [rows]
  const { systemOptions, seed, job } = request.training
  const { kind: _, ...settings } = { ...job, network: undefined, input: undefined }
  return [rows, `options: ${JSON.stringify({ ...systemOptions, ...settings, seed })}`]
}
