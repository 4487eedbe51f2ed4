/** Finds out from its operators what a converted model can do and which classes it has, because the file does not say it. */
import { type messages, onnx } from '../base/files/onnx-proto.ts'
import { readTensor } from '../nn/onnx/tensor.ts'

/** Operators that move or scale values. A score stays a score, and a missing value stays missing. */
const plain = /^(Identity|Cast|Reshape|Flatten|Squeeze|Unsqueeze|Concat|Slice|Gather|ArrayFeatureExtractor|Scaler|Add|Sum|Sub|Neg|Mul|Div)$/

/** Whether a tensor has the decision values of a classifier. Converters call those probabilities, too. */
export function hasDecisionValues({ node: nodes }: messages.IGraphProto, tensor: string): boolean {
  const scores = new Set<string>()
  for (const node of nodes ?? []) {
    const passesScores = plain.test(node.opType!) && node.input!.some((name) => scores.has(name))
    if (passesScores || computesScores(node)) scores.add(node.output!.at(-1)!)
  }
  return scores.has(tensor)
}

function computesScores({ opType, attribute }: messages.INodeProto): boolean {
  const named = (wanted: string): messages.IAttributeProto | undefined => attribute?.find(({ name }) => name === wanted)
  const transform = named('post_transform')?.s
  if (transform && new TextDecoder().decode(transform) !== 'NONE') return false
  if (opType === 'SVMClassifier') return !named('prob_a')?.floats?.length
  return opType === 'LinearClassifier' || opType === 'MatMul'
}

/** Whether a missing value of an input reaches only trees and imputers, which have a rule for it. */
export function handlesMissing({ node: nodes, output: outputs }: messages.IGraphProto, inputs: readonly string[]): boolean {
  const reached = new Set(inputs)
  for (const { opType, input, output } of nodes ?? []) {
    if (/^(TreeEnsemble|Imputer|Shape)/.test(opType!) || !input!.some((name) => reached.has(name))) continue
    if (!plain.test(opType!)) return false
    reached.add(output![0])
  }
  return !outputs?.some(({ name }) => reached.has(name!))
}

type Labels = readonly (number | string)[]

/** Operators that pass class labels on unchanged. */
const handOn = new Set(['Identity', 'Reshape', 'Cast', 'Squeeze', 'Unsqueeze', 'Flatten'])

const textOf = (text: Uint8Array): string => new TextDecoder().decode(text)

/**
 * The classes that the first output of a graph can predict; empty for a regression model. Only the operator that produces this output
 * counts, because a combined classifier, such as one-vs-rest, has inner classifiers with their own classes.
 */
export function classesOf(graph: messages.IGraphProto): Labels {
  const giver = giverOf(graph)
  const known = giver ? labelsOf(giver, graph.initializer ?? []) : []
  if (known.length > 0) return known
  // A `ZipMap` labels the probability of every class, so it also lists the classes.
  const map = graph.node?.find(({ opType }) => opType === 'ZipMap')
  return map ? listed(map, ['classlabels_strings', 'classlabels_int64s']) : []
}

/** Whether the first output is a class index instead of the class itself, as skl2onnx writes it for `OneVsOneClassifier`. */
export function givesPositions(graph: messages.IGraphProto): boolean {
  return giverOf(graph)?.opType === 'ArgMax'
}

/** The operator that computes the first output. */
function giverOf({ node, output }: messages.IGraphProto): messages.INodeProto | undefined {
  const find = (name = ''): messages.INodeProto | undefined => node?.find((each) => each.output?.includes(name))
  let giver = find(output?.[0]?.name ?? '')
  while (giver && handOn.has(giver.opType!)) giver = find(giver.input![0])
  return giver
}

function labelsOf(giver: messages.INodeProto, tensors: readonly messages.ITensorProto[]): Labels {
  if (giver.opType === 'LabelEncoder') return listed(giver, ['values_strings', 'values_int64s'])
  if (giver.opType !== 'ArrayFeatureExtractor' && giver.opType !== 'Gather')
    return listed(giver, ['classlabels_strings', 'classlabels_int64s', 'classlabels_ints'])
  const list = tensors.find(({ name }) => name === giver.input![0])
  if (!list) return []
  return list.dataType === onnx.TensorProto.DataType.STRING
    ? list.stringData!.map(textOf)
    : Array.from(readTensor(list).data as ArrayLike<number>)
}

/** The first attribute that lists labels. */
function listed({ attribute }: messages.INodeProto, names: readonly string[]): Labels {
  const found = attribute?.find(({ name, strings, ints }) => names.includes(name!) && (strings?.length || ints?.length))
  return found?.strings?.length ? found.strings.map(textOf) : (found?.ints ?? []).map(Number)
}
