import { edgePrefix, type Graph, isBatchDim, type Shape } from '../../nn/graph/graph.ts'
import type { OpName } from '../../nn/graph/ops/attributes.ts'
import { instructionsOf, type Program } from './program.ts'

/** Their kernels prefer another layout than the plain one. */
const imageOperators: ReadonlySet<OpName> = new Set<OpName>([
  'conv',
  'convInputGradient',
  'convFilterGradient',
  'maxPool',
  'maxPoolGradient',
  'avgPool',
  'avgPoolGradient',
  'batchNormTrain',
  'batchNormReductions',
  'batchNormInputGradient',
  'reluGradient',
])

/** The images that the subgraphs of a rank pass to each other, and that none of its instructions sends, receives or changes. */
export function localImagesOf(program: Program, rank: number): ReadonlySet<string> {
  const instructions = [...instructionsOf(program, rank)]
  const named = new Set(instructions.flatMap(wordsIn))
  const pieces = new Set(instructions.flatMap((each) => (each.do === 'run' ? [program.pieces?.[each.piece] as Graph] : [])))
  return new Set([...pieces].flatMap(imagesReadBy).filter((name) => !named.has(name)))
}

/** Lets the backend keep these images in its own layout. */
export function withLocalImages(graph: Graph, images: ReadonlySet<string>): Graph {
  const localImages = [...graph.inputs, ...graph.outputs].map(({ name }) => name).filter((name) => images.has(name))
  return localImages.length > 0 ? { ...graph, localImages } : graph
}

function imagesReadBy({ inputs, nodes }: Graph): string[] {
  const read = new Set(nodes.flatMap((node) => (imageOperators.has(node.op) ? node.inputs : [])))
  return inputs.filter(({ name, shape }) => name.startsWith(edgePrefix) && read.has(name) && isImage(shape)).map(({ name }) => name)
}

/** A filter has as many dims, but no rows. */
const isImage = (shape: Shape): boolean => shape.length >= 4 && isBatchDim(shape[0])

/** Searches all fields, so that a new kind of instruction needs no entry here. */
function wordsIn(value: unknown): string[] {
  if (typeof value === 'string') return [value]
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(wordsIn) : []
}
