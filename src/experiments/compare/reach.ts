/** The option `reach` of a comparison: a target that stops no run. */
import { ConfigError } from '../../base/errors.ts'
import { requireOptions, shown } from '../../base/option-checks.ts'
import { capital, isShareMetric, joinWords } from '../../base/text/format.ts'
import { streamMetrics } from '../../systems/streams/parts/stream-code.ts'
import { type AnyWorkload, metricOfWorkload } from '../workloads/workload.ts'
import type { CompareSpec } from './spec.ts'

/** The target for a workload. Undefined if it has another metric. */
export function reachOf(workload: AnyWorkload, spec: CompareSpec): number | undefined {
  const name = metricOfCase(workload, spec)
  return name && spec.reach && [name, `test${capital(name)}`].includes(spec.reach.metric) ? spec.reach.value : undefined
}

/** @throws {ConfigError} if no workload has the metric of `reach`, or its value is impossible */
export function checkReach(workloads: readonly AnyWorkload[], spec: CompareSpec): void {
  if (spec.reach === undefined) return
  requireOptions('reach', spec.reach, { metric: true, value: true })
  const { metric, value } = spec.reach
  if (workloads.every((one) => reachOf(one, spec) === undefined)) {
    const names = [...new Set(workloads.flatMap((one) => metricOfCase(one, spec) ?? []))]
    throw new ConfigError(
      `reach: no workload has the metric ${shown(metric)} — expected ${joinWords(names, 'or') || 'a workload with a score'}`,
    )
  }
  const isFraction = isShareMetric(metric) || /explainedVariance/i.test(metric)
  if (Number.isFinite(value) && (!isFraction || (value >= 0 && value <= 1))) return
  throw new ConfigError(
    `reach: ${metric} cannot have this value — expected a number${isFraction ? ' from 0 to 1' : ''}, got ${shown(value)}`,
  )
}

function metricOfCase(workload: AnyWorkload, { train }: CompareSpec): string | undefined {
  if (workload.kind === 'agent') return 'return'
  if (workload.kind === 'deep') return metricOfWorkload({ recipe: { ...workload.recipe, ...train } })
  const { scoring } = workload
  if (scoring === undefined || 'none' in scoring) return undefined
  return 'metric' in scoring ? scoring.metric : streamMetrics[scoring.prequential].name
}
