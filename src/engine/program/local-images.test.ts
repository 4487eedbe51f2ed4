import { expect, test } from 'vitest'
import { cut } from '../../nn/graph/transforms/cut.ts'
import { vggNarrow } from '../../nn/models/vgg.ts'
import { trainingGraph } from '../../nn/training-graph.ts'
import { localImagesOf } from './local-images.ts'
import { type Instruction, on, type Program } from './program.ts'

const [forward, backward] = cut(trainingGraph(vggNarrow(), 'cross-entropy'), []).segments.map(({ graph }) => graph)

function programWith(...between: Instruction[]): Program {
  const body: Instruction[] = [{ do: 'run', piece: 'forward' }, ...between, { do: 'run', piece: 'backward' }]
  return { pieces: { forward: forward!, backward: backward! }, setup: [], body, drain: [], replicasDiffer: false, divisor: 'global' }
}

test('the images between two subgraphs are local, but the input and the filters are not', () => {
  const images = localImagesOf(programWith(), 0)
  expect(images.size).toBeGreaterThan(1)
  for (const image of images) expect(forward!.outputs.find(({ name }) => name === image)?.shape).toHaveLength(4)
})

test('an image is not local on the rank that sends it', () => {
  const [sent, ...others] = localImagesOf(programWith(), 0)
  const program = programWith(on(0, { do: 'send', values: [sent!], to: 1 }))
  expect([...localImagesOf(program, 0)]).toEqual(others)
  expect(localImagesOf(program, 2)).toContain(sent)
})
