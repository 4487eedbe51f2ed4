/** Every kind of collection trains on MPI, resumes, and gives the same answers at all entrances. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { loadModel, nn, TrainedModel } from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import { hasFfmpeg, writeClips, writePhotos, writeRecordings } from '../media/made-up.ts'
import { slow, slowSample } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { tutti } from './run-command.ts'
import { serve } from './start-server.ts'
import { parameterLength } from '../../src/nn/parameter.ts'

const folder = tempFolder('applications')
const at = (name: string): string => join(folder, name)

async function result(...args: string[]) {
  const { exitCode, stdout } = await tutti(...args, '--json')
  expect(exitCode, stdout).toBe(0)
  return JSON.parse(stdout)
}

const tasks = [
  { task: 'text', data: 'words/list.csv', flags: ['--task', 'text'], score: 'wordErrorRate' },
  { task: 'mask', data: 'photos/masks.csv', flags: [], file: 'photos/images/0.jpg', score: 'meanIou' },
  { task: 'boxes', data: 'photos/annotations.json', flags: [], file: 'photos/images/0.jpg', score: 'meanAp50' },
  { task: 'classes', data: 'clips', flags: ['--image-size', '32'], file: 'clips/up/1.mp4', score: 'accuracy' },
].filter(({ data }) => data !== 'clips' || hasFfmpeg())

describe('collections', slow, () => {
  let recording: string
  beforeAll(async () => {
    const [, first = ''] = readFileSync(writeRecordings(at('words'), 10), 'utf8').split('\n')
    recording = `words/${first.split(',')[0]}`
    await writePhotos(at('photos'), 10)
    if (hasFfmpeg()) writeClips(at('clips'), 3)
  })

  it.each(tasks)(
    '$data resumes to the same model, and answers alike',
    slowSample(0),
    async ({ task, data, flags, file = recording, score }) => {
      const [whole, parts] = [at(`${task}-whole`), at(`${task}-parts`)]
      const start = [
        'run',
        '--data',
        at(data),
        ...flags,
        '--schedule',
        'constant',
        '--workers',
        '2',
        '--fabric',
        hasMpi() ? 'mpi' : 'threads',
      ]
      await result(...start, '--steps', '4', '--out', whole)
      await result(...start, '--steps', '2', '--out', parts)
      await result('run', '--resume', parts, '--steps', '4')
      await using model = loadModel(parts)
      expect(model.values).toEqual(loadModel(whole).values)
      expect(await result('evaluate', parts, at(data), '--out', at(`${task}-scores`))).toMatchObject({ task, [score]: expect.any(Number) })

      const [{ kept: _, ...expected }] = (await result('predict', parts, at(file))).predictions
      const { child, post } = await serve(parts)
      onTestFinished(() => void child.kill())
      expect((await post(readFileSync(at(file)))).predictions).toEqual([expected])
      const [own] = await model.predictRows(at(file))
      expect(own!.boxes ?? own!.mask ?? own!.prediction).toEqual(
        expected.boxes ?? expected.mask ?? expected.text ?? expected.classes[0].class,
      )
    },
  )

  it("learns transcripts with the user's ONNX file", async () => {
    // The transcripts have the letters a to d.
    const network = nn.model('mine', { x: [20, 32] }, ({ x }) => nn.dense(nn.transpose(x, [0, 2, 1]), 5, { name: 'letters' }))
    const zeros = network.parameters.map((spec) => [spec.name, new Float32Array(parameterLength(spec))])
    new TrainedModel(network, Object.fromEntries(zeros)).save(at('mine.onnx'))
    await result('run', '--data', at('words/list.csv'), '--task', 'text', '--model', at('mine.onnx'), '--steps', '3', '--out', at('mine'))
    const { table, values } = loadModel(at('mine'))
    expect(table.media?.input).toMatchObject({ kind: 'audio', bands: 20, length: 32 })
    expect(values['letters.weight']!.some((weight) => weight !== 0)).toBe(true)
  })

  it('learns masks on a ResNet', async () => {
    const resNet = ['--model', 'tests/golden/pretrained/timm-resnet', '--image-size', '64']
    await result('run', '--data', at('photos/masks.csv'), ...resNet, '--steps', '2', '--out', at('resnet'))
    expect(loadModel(at('resnet')).table.media?.target).toMatchObject({ kind: 'mask', output: [3, 32, 32] })
  })
})
