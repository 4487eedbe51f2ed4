import { edgePrefix, elementsPerSample, type Graph, isBatchDim, type Node, parameterPrefix } from '../../nn/graph/graph.ts'
import { ancestorsOf, prune } from '../../nn/graph/prune.ts'

const idOf = (name: string): string => (name.startsWith(edgePrefix) ? name.slice(edgePrefix.length) : name)

/**
 * Some layers read a slice, a transpose or a shared copy of a parameter. If the segments of a cut graph passed these values on, every rank
 * would keep them whole for the entire step. So each segment computes them again from the parameters.
 * @param leastElements - If these values together are smaller, the segments stay as they are
 */
export function rederiveWeights(whole: Graph, segments: readonly Graph[], leastElements: number): readonly Graph[] {
  const derived = new Map<string, Node>()
  for (const node of segments.flatMap(({ nodes }) => nodes)) {
    const inputs = node.inputs.map(idOf)
    const isOfWeights = inputs.every((id) => id.startsWith(parameterPrefix) || derived.has(id))
    if (isOfWeights && !node.shape.some(isBatchDim)) derived.set(node.id, { ...node, inputs })
  }
  const isPassed = (name: string): boolean => name.startsWith(edgePrefix) && derived.has(idOf(name))
  const passed = segments.flatMap(({ outputs }) => outputs).filter(({ name }) => isPassed(name))
  if (passed.reduce((sum, { shape }) => sum + elementsPerSample(shape), 0) < leastElements) return segments

  const parameters = whole.inputs.filter(({ name }) => name.startsWith(parameterPrefix))
  return segments.map((graph) => {
    const wanted = graph.inputs.filter(({ name }) => isPassed(name)).map(({ name }) => ({ value: idOf(name) }))
    const own = graph.nodes.map((node) => ({ ...node, inputs: node.inputs.map((name) => (isPassed(name) ? idOf(name) : name)) }))
    return prune({
      ...graph,
      inputs: [...parameters, ...graph.inputs.filter(({ name }) => !isPassed(name) && !name.startsWith(parameterPrefix))],
      nodes: [...ancestorsOf([...derived.values()], wanted).nodes, ...own],
      outputs: graph.outputs.filter(({ name }) => !isPassed(name)),
    })
  })
}
