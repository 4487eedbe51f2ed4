/**
 * The requests of a coordinator. A request has names, numbers and graphs. It has no field for a path, an address or code, and
 * unknown fields are refused. Each site builds its own job from it.
 */
import * as v from 'valibot'
import { mostSites } from '../link/identity.ts'
import { deliverRequest } from './delivery.ts'
import { count, list } from './fields.ts'
import { overviewRequest } from './overview.ts'
import { proposeRequest } from './plan.ts'
import { profileRequest } from './profile.ts'
import { scoreRequest } from './score-request.ts'
import { countRequest, describeRequest, prepared, selection } from './selection.ts'
import { training } from './training.ts'

export const request = v.variant('task', [
  describeRequest,
  countRequest,
  v.strictObject({ task: v.literal('summarise'), ...selection, rows: count, hasQuantiles: v.boolean() }),
  v.strictObject({ task: v.literal('train'), ...prepared, rows: list(count, mostSites), training }),
  scoreRequest,
  profileRequest,
  overviewRequest,
  proposeRequest,
  deliverRequest,
])

export type Request = v.InferOutput<typeof request>
export type RequestFor<Task extends Request['task']> = Extract<Request, { readonly task: Task }>
