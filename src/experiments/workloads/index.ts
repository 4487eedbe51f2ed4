/** All workloads. */
import { ConfigError } from '../../base/errors.ts'
import { nearestName } from '../../base/nearest-name.ts'
import { present } from '../../base/present.ts'
import { boostingWorkloads } from './boosting.ts'
import { classicalWorkloads } from './classical.ts'
import { clusteringWorkloads } from './clustering.ts'
import { environmentWorkloads } from './environments.ts'
import { workloadOfName } from './environment-workload.ts'
import { fewLabelWorkloads } from './few-labels.ts'
import { imageWorkloads } from './images.ts'
import { privateWorkloads } from './private.ts'
import { streamWorkloads } from './streams.ts'
import { miningWorkloads } from './mining.ts'
import { matrixWorkloads } from './matrices.ts'
import { svmWorkloads } from './svm.ts'
import { tableWorkloads } from './tables.ts'
import { targets } from './targets.ts'
import { textWorkloads } from './texts.ts'
import type { Workload } from './workload.ts'

/** Every workload, by id. */
export const workloads: Readonly<Record<string, Workload>> = Object.fromEntries(
  [
    ...imageWorkloads,
    ...textWorkloads,
    ...tableWorkloads,
    ...classicalWorkloads,
    ...boostingWorkloads,
    ...clusteringWorkloads,
    ...matrixWorkloads,
    ...svmWorkloads,
    ...fewLabelWorkloads,
    ...miningWorkloads,
    ...privateWorkloads,
    ...streamWorkloads,
    ...environmentWorkloads,
  ].map((workload) => [workload.id, { ...workload, ...present({ target: targets[workload.id] }) }]),
)

/** Finds a workload by id. The name of an environment is a workload, too. @throws {ConfigError} that suggests the nearest id */
export function findWorkload(id: string): Workload {
  const workload = workloads[id] ?? workloadOfName(id)
  if (workload !== undefined) return workload
  const ids = Object.keys(workloads)
  const modelOf = (each: string): string => each.split('/')[0]!
  const model = nearestName(modelOf(id), ids.map(modelOf))
  const nearest = nearestName(id, ids) ?? ids.find((each) => modelOf(each) === model)
  const advice = nearest === undefined ? `expected an id such as ${ids[0]} (tutti workloads lists them)` : `did you mean ${nearest}?`
  throw new ConfigError(`workload: unknown workload '${id}' — ${advice}`, { id })
}
