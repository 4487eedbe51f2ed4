/** The graph of an ONNX file as tutti 0.4.0 read it. The checkpoints of its commands have the parameters of that graph. */

interface Graph {
  readonly nodes: readonly { readonly op: string; readonly inputs: readonly string[] }[]
}

export type GraphMigration = <Read extends Graph>(graph: Read) => Read

/** That release ignored what PyTorch records about its module, the settings of dropout, and the meaning of the output `loss`. */
export const withoutTrainingFacts: GraphMigration = (graph) => ({
  ...graph,
  producer: '',
  ignoresLoss: true,
  nodes: graph.nodes.map((node) => ({ ...node, call: undefined, inputs: node.op === 'Dropout' ? node.inputs.slice(0, 1) : node.inputs })),
})
