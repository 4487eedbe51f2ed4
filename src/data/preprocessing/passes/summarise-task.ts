import type { SplitTask } from '../../splits/over-splits.ts'
import { stepFrom } from '../column-transformer.ts'
import type { PlainStep } from '../rule.ts'
import type { Summary } from './pass.ts'
import { type Request, summariser } from './summarise.ts'

type PlainRequest = Omit<Request, 'steps'> & { readonly steps: readonly PlainStep[] }

/** The part of `summariseSplits` that runs on the workers. */
export const summariseColumns: SplitTask<readonly PlainRequest[], Summary[][]> = {
  module: import.meta.url,
  name: 'summariseColumns',
  start: (requests) => summariser(requests.map((request) => ({ ...request, steps: request.steps.map(stepFrom) }))),
}
