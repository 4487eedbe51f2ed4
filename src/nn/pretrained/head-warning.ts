import { predictsTokens } from '../shorten.ts'
import { type Built, nameInFile } from './architectures/architecture.ts'
import type { Weights } from './weights.ts'

/** The warning for a file with modules that the model does not use, such as a head for named entities or for masked words. */
export function headWarning(name: string, weights: Weights, { model, table, names = [] }: Built): string | undefined {
  const moduleOf = (tensor: string): string => tensor.split('.')[0]!
  const used = new Set(model.parameters.map((spec) => moduleOf(nameInFile(spec.name, names))))
  const continuesTexts = predictsTokens(model)
  // Every plain BERT has a pooler, and a language model may store its tied head again.
  used.add(continuesTexts ? 'lm_head' : 'pooler')
  const left = [...new Set(weights.names.map(moduleOf))].filter((module) => !used.has(module))
  if (left.length === 0) return undefined
  const hasHead = continuesTexts || model.parameters.some((spec) => spec.name === 'head.weight')
  const result = hasHead ? 'uses only its other head' : `returns one embedding for each ${table.image ? 'image' : 'text'}`
  const head = left.join(', ').slice(0, 200).replaceAll(/\p{C}/gu, ' ')
  return `${name}: tutti leaves out the head ${head}, so the model ${result} (to keep this head, export the model to ONNX)`
}
