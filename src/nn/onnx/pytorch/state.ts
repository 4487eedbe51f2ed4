import type { StateDict, StateTensor } from '../../state-dict.ts'
import { usableName } from '../names.ts'
import type { Network } from '../network.ts'
import type { FileGraph } from '../proto.ts'

/**
 * Says where each tensor of the module is after an import. Buffers, and the layers of other outputs, become parameters that no node reads.
 * @returns undefined unless the file comes from PyTorch
 */
export function stateDictOf(network: Network, { module, producer }: FileGraph): StateDict | undefined {
  if (module === undefined) return producer === 'pytorch' ? {} : undefined
  const formerNames = Object.fromEntries(Array.from(module.formerNames, ([name, keys]) => [name, keys.map(usableName)]))
  if (module.merged.length > 0) return { tensors: {}, merged: module.merged, formerNames }
  const tensors: Record<string, StateTensor> = {}
  const absent: string[] = []
  const skipped = [...network.skipped]
  const statistics = new Set(network.parameters.filter(({ update }) => update === 'statistic').map(({ name }) => name))
  for (const { key, isMutated } of module.tensors) {
    const tensor = network.keep(module.ties.get(key) ?? key)
    if (tensor === undefined) absent.push(key)
    else tensors[key] = tensor
    if (isMutated && !statistics.has(tensor?.parameter ?? '')) skipped.push(`the updates of ${key}`)
  }
  return { tensors, absent, skipped, formerNames }
}
