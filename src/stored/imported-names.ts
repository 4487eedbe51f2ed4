/**
 * tutti 0.4.0 named a tensor after its node if PyTorch's exporter had dropped its name, as in `linear_14.weight`. Version 0.5.0 put a table of
 * those names into each imported model. No code reads it, but the fingerprints of federated checkpoints and the approvals of sites include it.
 */

interface Node {
  readonly name: string
  readonly op: string
  readonly inputs: readonly string[]
  readonly outputs: readonly string[]
}

interface Tensor {
  readonly dtype: string
  readonly shape: readonly unknown[]
}

interface Graph {
  readonly nodes: readonly Node[]
  readonly initializers: ReadonlyMap<string, Tensor>
}

/** The rules by which an import names its layers: `nn/onnx/names.ts`. */
interface Naming {
  isAutomatic(name: string): boolean
  usableName(name: string): string
  pathOf(node: Node, withOperator: boolean): string
  layerOfParameter(name: string): string
  uniqueName(name: string, taken: Set<string>): string
}

/** The endings of those names, by operator and input. Any other tensor was a `value`. */
const endings: readonly (readonly [RegExp, readonly string[]])[] = [
  [/^(MatMul|Gemm|Conv\w*|\w+Normalization)$/, ['value', 'weight', 'bias', 'running_mean', 'running_var']],
  [/^(LSTM|GRU)$/, ['value', 'weight', 'recurrent', 'bias']],
  [/^Gather$/, ['weight']],
]

/**
 * For each former name, the keys of the module that it stood for. There are none if it was a constant.
 * @param keys - Those of the parameters
 * @param restored - The result of `restoreParameters`, whose last nodes are those of `given`
 */
export function formerNames(given: Graph, restored: Graph, keys: ReadonlySet<string>, naming: Naming): Map<string, string[]> {
  const { isAutomatic, uniqueName, usableName } = naming
  const numAdded = restored.nodes.length - given.nodes.length
  const added = new Map(restored.nodes.slice(0, numAdded).map(({ inputs, outputs }) => [outputs[0], inputs]))
  const keysOf = (name: string): string[] => (keys.has(name) ? [name] : (added.get(name)?.flatMap(keysOf) ?? []))
  const names = new Map<string, string[]>()
  const layers = new Set<string>()
  const wasWeight = (tensor: Tensor | undefined): boolean => tensor?.dtype === 'float32' && tensor.shape.length > 0
  for (const [n, node] of given.nodes.entries()) {
    const stored = node.inputs.filter((name) => wasWeight(given.initializers.get(name)))
    if (stored.length === 0) continue
    const layer = uniqueName(layerOf(node, stored, naming), layers)
    for (const [input, name] of node.inputs.entries()) {
      const now = restored.nodes[numAdded + n]!.inputs[input]!
      if (!stored.includes(name) || (keys.has(name) && now === name)) continue
      const ending = endings.find(([pattern]) => pattern.test(node.op))?.[1][input] ?? 'value'
      const former = isAutomatic(name) || keys.has(name) ? `${layer}.${ending}` : usableName(name)
      if (!keys.has(former)) names.set(former, [...(names.get(former) ?? []), ...keysOf(now)])
      if (node.op === 'GRU' && ending === 'bias') names.set(former.replace(/bias$/, 'candidateBias'), keysOf(now).slice(1))
    }
  }
  return names
}

function layerOf(node: Node, stored: readonly string[], { isAutomatic, layerOfParameter, pathOf }: Naming): string {
  return stored.map((name) => (isAutomatic(name) ? '' : layerOfParameter(name))).find(Boolean) ?? pathOf(node, true)
}
