/** Finds out which tensors of a file PyTorch trains, and what has become of each tensor of its module. */
import type { FileGraph, FileNode } from '../proto.ts'
import { formerNames } from '../../../stored/imported-names.ts'
import * as naming from '../names.ts'
import { restoreParameters, type Sources } from './restore.ts'
import { keysIn, type ModuleTensor, type Signature } from './signature.ts'

/** The module that a file was exported from. */
export interface TorchModule {
  /** The tensors of its `state_dict`. */
  readonly tensors: readonly ModuleTensor[]
  /** The names of the stored tensors that are parameters, or were computed from some. */
  readonly weights: ReadonlySet<string>
  /** The parameters that PyTorch does not train. */
  readonly frozen: ReadonlySet<string>
  /** For each key of a tied tensor that the file lacks, the key under which it is stored. */
  readonly ties: ReadonlyMap<string, string>
  /** The keys that the exporter has merged or cut. */
  readonly merged: readonly string[]
  /** See `StateDict`. */
  readonly formerNames: ReadonlyMap<string, readonly string[]>
  /** Whether it was exported in training mode. */
  readonly isTraining: boolean
}

/** @param isRewritten - Whether the exporter's optimiser has replaced some nodes */
export function withModule(given: FileGraph, signature: Signature, sources: Sources, isRewritten: boolean): FileGraph {
  const graph = restoreParameters(given, signature, sources)
  const { nodes, initializers } = graph
  const all = [...signature.values()]
  // PyTorch keeps its own count of batches if a file has none, also with strict=True.
  const tensors = all.filter(({ key, isPersistent }) => isPersistent && !/(^|\.)num_batches_tracked$/.test(key))
  const parameters = new Set(tensors.filter(({ isParameter }) => isParameter).map(({ key }) => key))
  const keys = new Set(all.map(({ key }) => key))
  const read = new Set(nodes.flatMap(({ inputs }) => inputs))
  const derived = [...initializers.keys()].filter(
    (name) => read.has(name) && !keys.has(name) && initializers.get(name)?.dtype === 'float32',
  )
  const parametersIn = (name: string): string[] => sources.get(name)?.filter((source) => parameters.has(source)) ?? []
  const folded = new Set(derived.flatMap(parametersIn))
  const used = new Set(nodes.flatMap(({ call }) => keysIn(call, signature)))
  const missing = new Set(tensors.map(({ key }) => key).filter((key) => !initializers.has(key)))
  const ties = tiesOf(nodes, signature, new Set([...missing].filter((key) => !used.has(key) && !folded.has(key))))
  // The optimiser leaves no trace of some parameters, such as a batch norm that it has moved into a convolution.
  const isOptimised = isRewritten || [...given.initializers.keys()].some((name) => !keys.has(name))
  const isLost = (key: string): boolean =>
    missing.has(key) && !ties.has(key) && (isOptimised || used.has(key)) && (parameters.has(key) || key.endsWith('running_mean'))
  // The bias that such a convolution gains has no recorded sources.
  const gainsBias = [...missing].some((key) => key.endsWith('running_mean'))
  const biases = new Set(nodes.filter(({ op }) => gainsBias && /^(Conv|Gemm)/.test(op)).map(({ inputs }) => inputs[2]))
  const module = {
    tensors,
    weights: new Set([...parameters, ...derived.filter((name) => parametersIn(name).length > 0 || biases.has(name))]),
    frozen: new Set(nodes.filter(readsFixedPositions).flatMap(({ call }) => keysIn(call, signature))),
    ties,
    formerNames: formerNames(given, graph, parameters, naming),
    merged: tensors.map(({ key }) => key).filter((key) => folded.has(key) || isLost(key)),
    isTraining: nodes.some(({ call }) => call?.name === '_native_batch_norm_legit_functional'),
  }
  return { ...graph, module }
}

/** A file does not record `requires_grad`. These are the tables for which transformers turns it off. */
function readsFixedPositions({ call }: FileNode): boolean {
  return call?.name === 'embedding' && /transformers\.[\w.]+(WhisperEncoder|SinusoidalPositionalEmbedding)'/.test(call.classes)
}

/** The ties of transformers in which one name is never called, so that the file has no trace of them. */
const silentTies = [
  [/(^|\.)shared\.weight$/, '$1encoder.embed_tokens.weight'],
  [/((?:predictions|lm_head)\.)bias$/, '$1decoder.bias'],
] as const

/** The file stores a tied tensor under one key. A module whose own tensor is missing reveals the tie when it reads that of another. */
function tiesOf(nodes: readonly FileNode[], signature: Signature, missing: ReadonlySet<string>): Map<string, string> {
  const ties = new Map<string, string>()
  for (const { call } of nodes) {
    if (!call?.module) continue
    for (const key of keysIn(call, signature).filter((each) => !each.startsWith(`${call.module}.`))) {
      const candidates = key.split('.').map((_, i, parts) => [call.module, ...parts.slice(i)].join('.'))
      const own = candidates.find((each) => missing.has(each))
      if (own !== undefined) ties.set(own, key)
    }
  }
  if (!nodes.some(({ call }) => call?.classes.includes("'transformers."))) return ties
  for (const key of missing) {
    const rule = silentTies.find(([pattern]) => pattern.test(key))
    const other = rule && key.replace(rule[0], rule[1])
    if (other !== undefined && !ties.has(key)) ties.set(key, ties.get(other) ?? other)
  }
  return ties
}
