/**
 * The exported types of options with `workers`. Every call accepts `'auto'`, but programs may compute with `options.workers`. So it is a
 * number in these types, unless the program asks for more, as in `FitOptions<number | 'auto'>`.
 */
import type { AutofitOptions as Autofit } from './estimators/automl/autofit.ts'
import type { MatmulOptions as Matmul } from './estimators/computations/matmul.ts'
import type { FitOptions as EstimatorFit } from './estimators/estimator.ts'
import type * as explain from './estimators/explain/index.ts'
import type { RowsToLabelOptions as RowsToLabel } from './estimators/model-selection/index.ts'
import type { AgentSpec as Agent } from './run/agents/train-agent.ts'
import type { FitSpec as Fit } from './run/fit.ts'
import type { SpreadOptions as Spread, TrainSpec as Train } from './run/options/spec.ts'
import type { PlanSpec as Plan } from './run/plan/plan.ts'
import type { StreamSpec as Stream } from './run/stream/index.ts'

type On<Workers> = { readonly workers?: Workers }

export type AgentSpec<Workers = number> = Agent & On<Workers>
export type AutofitOptions<Workers = number> = Autofit & On<Workers>
export type DependenceOptions<Workers = number> = explain.DependenceOptions & On<Workers>
export type ExplainOptions<Workers = number> = explain.ExplainOptions & On<Workers>
export type FitOptions<Workers = number> = EstimatorFit & On<Workers>
export type FitSpec<Workers = number> = Fit & On<Workers>
export type ImportanceOptions<Workers = number> = explain.ImportanceOptions & On<Workers>
export type MatmulOptions<Workers = number> = Matmul & On<Workers>
export type PlanSpec<Workers = number> = Plan & On<Workers>
export type RowsToLabelOptions<Workers = number> = RowsToLabel & On<Workers>
export type SpreadOptions<Workers = number> = Spread & On<Workers>
export type StreamSpec<Workers = number> = Stream & On<Workers>
export type TrainSpec<Workers = number> = Train & On<Workers>
