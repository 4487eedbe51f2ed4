/** Finds out from its operators what a converted model can do, because the file does not say it. */
import type { messages } from '../base/files/onnx-proto.ts'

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
