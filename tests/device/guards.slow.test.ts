/** A run on a device checks itself, and reports each problem in one line. */
import { copyFileSync, globSync, mkdtempSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { cpuPlugin, cudaPlugin, lacksPlugins } from './plugins.ts'
import { data, nn, readRun, type TrainSpec } from '../../dist/index.js'
import { seeded } from '../../benchmarks/gpu/files/random.ts'
import * as layers from '../../src/nn/index.ts'
import { requireDevice } from '../../src/run/prepare/device.ts'
import { GraphBuilder } from '../../src/nn/graph/builder.ts'
import { compile } from '../../src/nn/runtime/compile.ts'
import { emptyArrays } from '../../src/nn/runtime/device/check/on-cpu.ts'
import { Mirror } from '../../src/nn/runtime/device/mirror.ts'
import { openDevice } from '../../src/nn/runtime/device/open-device.ts'
import { HloBuilder } from '../../src/nn/runtime/device/hlo/builder.ts'
import { onnxNodes } from '../../src/nn/runtime/device/hlo/onnx-nodes.ts'
import { trainingGraph } from '../../src/nn/training-graph.ts'
import { tutti } from '../cli/run-command.ts'
import { runCommand } from '../cli/start-command.ts'
import { standInDriver } from '../install/stand-in-nvidia.ts'
import { run } from '../systems/small-run.ts'
import { workingFolder } from '../working-folder.ts'
import { failingPlugin, standInPlugin } from './stand-in-plugin.ts'
import { release, slowSample } from '../slow.ts'

const home = workingFolder('device-guards')
const rows = Array.from({ length: 40 }, (_, row) => `${row % 7},${row % 3},${row % 2 ? 'a' : 'b'}`)
writeFileSync(join(home, 'rows.csv'), `x,y,label\n${rows.join('\n')}\n`)
const training = 'run --data rows.csv --target label --steps 2 --force --device gpu'

function useNewCache(): string {
  const cache = mkdtempSync(join(home, 'cache-'))
  vi.stubEnv('XDG_CACHE_HOME', cache)
  onTestFinished(() => void vi.unstubAllEnvs())
  return cache
}

/** Fills a new cache with the programs of `wrong`, under the names of those of `right`. Both must need them in the same order. */
async function swapPrograms(right: Partial<TrainSpec>, wrong: Partial<TrainSpec>): Promise<void> {
  const programsOf = async (spec: Partial<TrainSpec>): Promise<string[]> => {
    const cache = useNewCache()
    await run(spec)
    const files = readdirSync(join(cache, 'tutti/xla')).map((name) => join(cache, 'tutti/xla', name))
    return files.filter((file) => !/\.(lock|json)$/.test(file)).sort((a, b) => statSync(a).birthtimeMs - statSync(b).birthtimeMs)
  }
  const others = await programsOf(wrong)
  for (const [at, file] of (await programsOf(right)).entries()) copyFileSync(others[at]!, file)
}

function deepNetwork({ model, relu, batchNorm, dense } = layers) {
  const block = (x: layers.Tensor) => relu(batchNorm(dense(x, 32, { bias: false })))
  return model('deep', { x: [21] }, ({ x }) => dense(Array.from({ length: 12 }).reduce<layers.Tensor>(block, x), 3))
}

/** Computes gradients in bfloat16 with the modules that this file imports, so that a test can plant a fault in them. */
async function firstStep(model: layers.Model): Promise<void> {
  const [mirror, random] = [new Mirror(openDevice({ worker: 0 })), seeded(1)]
  onTestFinished(() => mirror.close())
  const options = { batchSize: 48, plan: { driver: 'xla', precision: 'bfloat16' }, device: { mirror } } as const
  await using step = await compile(trainingGraph(model, 'cross-entropy'), options)
  const inputs = Object.entries(emptyArrays(step.inputs)).map(([name, values]) => [name, values.map(() => 2 * random() - 1)])
  await step.bind({ ...Object.fromEntries(inputs), ...emptyArrays(step.outputs) }).run()
}

function usePlugin(file: string): void {
  vi.stubEnv('TUTTI_XLA_PLUGIN', file)
  for (const name of ['VIRTUAL_ENV', 'HOME', 'XDG_CACHE_HOME']) vi.stubEnv(name, home)
  onTestFinished(() => void vi.unstubAllEnvs())
}

function expectOneLine({ exitCode, stderr }: { readonly exitCode: number; readonly stderr: string }, message: RegExp): void {
  expect(exitCode).toBeGreaterThan(0)
  expect(
    stderr.split('\n').filter((line) => message.test(line)),
    stderr,
  ).toHaveLength(1)
  expect(stderr).not.toMatch(/^\s+at |^[EFW]\d{4} /m)
}

describe.skipIf(lacksPlugins())('on the device', () => {
  const onDevice = { fabric: 'virtual', device: 'gpu' } as const

  it.each(['bsp', 'pdream'])('a wrong program for a layer stops %s before its first step', slowSample(0), async (system) => {
    const withLayer = (layer: typeof nn.relu) => {
      const model = nn.model('layers', { x: [21] }, ({ x }) => nn.dense(nn.relu(nn.dense(layer(nn.dense(x, 8)), 8)), 3))
      return { ...onDevice, system, workers: 2, model }
    }
    await swapPrograms(
      withLayer(nn.relu),
      withLayer((x) => nn.leakyRelu(x, 0.5)),
    )
    const types: string[] = []
    const failed = run(withLayer(nn.relu), { onEvent: ({ type }) => types.push(type) })
    await expect(failed).rejects.toThrow(/the software device computes .+ differently from the CPU/)
    expect(types).not.toContain('step')
  })

  it('a wrong program for the update stops the run', async () => {
    await swapPrograms({ ...onDevice, gradClipNorm: 0.01 }, { ...onDevice, gradClipNorm: 0.02 })
    await expect(run({ ...onDevice, gradClipNorm: 0.01 })).rejects.toThrow(/computes next:\S+ differently from the CPU/)
  })

  it('a deep network passes, although it amplifies rounding beyond the limit', async () => {
    const { summary } = await run({
      ...onDevice,
      model: deepNetwork(nn as never) as never,
      precision: 'bfloat16',
      until: { steps: 1 },
    })
    expect(summary.device!.gradientError).toBeGreaterThan(0.1)
  })

  it.each([1, 2, 3])(
    'bright images pass in bfloat16 with the seed %i, although a bias has no gradient but rounding',
    slowSample(0),
    async (seed) => {
      useNewCache()
      const random = seeded(seed)
      const features = Uint8Array.from({ length: 128 * 256 }, () => 215 + 30 * random())
      const target = Int32Array.from({ length: 128 }, (_, row) => row % 2)
      const images = data.fromArrays({ features, shape: [128, 1, 16, 16], target, normalize: { scale: 1 / 255, shift: 0 } })
      const model = nn.model('bright', { x: [1, 16, 16] }, ({ x }) => nn.dense(nn.flatten(nn.relu(nn.batchNorm(nn.conv2d(x, 8, 3)))), 2))
      const { summary } = await run({ ...onDevice, model, data: images, seed, globalBatchSize: 32, until: { steps: 2 } })
      expect(summary.steps).toBe(2)
    },
  )

  it('a slightly wrong gradient stops that network, with the name of the operator', async () => {
    const { Greater } = onnxNodes
    onTestFinished(() => void Object.assign(onnxNodes, { Greater }))
    useNewCache()
    await firstStep(deepNetwork())
    // The gradient of a ReLU now forgets its smallest 2 % of the outputs. Its values stay right.
    const tooStrict: typeof Greater = (hlo, [y], ...rest) => Greater(hlo, [y, hlo.scalar(0.02)], ...rest)
    Object.assign(onnxNodes, { Greater: tooStrict })
    await expect(firstStep(deepNetwork())).rejects.toThrow(/gradient 0 of relu.*differently/)
  })

  it('a second run takes the result of the check from the cache', async () => {
    const cache = useNewCache()
    await run(onDevice)
    for (const file of globSync(join(cache, 'tutti/xla/*.json'))) writeFileSync(file, JSON.stringify({ error: 0.00123 }))
    expect((await run(onDevice)).summary.device!.gradientError).toBe(0.00123)
  })

  it('a lost driver gives the fix, and the last checkpoint survives', release, async () => {
    const line = 'run --data rows.csv --target label --steps 40 --checkpoint-every-seconds 0 --device gpu --json'.split(' ')
    const whole = JSON.parse((await tutti(...line)).stdout)
    usePlugin(failingPlugin(join(home, 'lost.so'), cpuPlugin, 'CUDA_ERROR_DEVICE_UNAVAILABLE\n    at stream.cc', { runs: 20 }))
    expectOneLine(await runCommand([...line, '--out', 'lost'], home), /the driver or the GPU is lost.*--resume/)
    vi.unstubAllEnvs()
    await tutti('run', '--resume', 'lost')
    const { summary } = readRun('lost')
    expect(summary.resumedAt).toBeGreaterThan(0)
    expect(summary.finalLoss).toBeCloseTo(whole.finalLoss, 5)
  })

  it('a newer plugin works, even if it has dropped a flag', release, async () => {
    const flag = 'xla_allow_excess_precision'
    usePlugin(failingPlugin(join(home, 'newer.so'), cpuPlugin, `No such compile option: '${flag}'`, { flag }))
    const { stdout, stderr } = await runCommand(`${training} --json`.split(' '), home)
    expect(JSON.parse(stdout), stderr).toMatchObject({ steps: 2, device: { plugin: join(home, 'newer.so') } })
  })

  it('an operator without a lowering is refused by name', async () => {
    const { Tanh } = onnxNodes
    Object.assign(onnxNodes, { Tanh: undefined })
    onTestFinished(() => void Object.assign(onnxNodes, { Tanh }))
    const builder = new GraphBuilder()
    builder.output('y', builder.add('tanh', [builder.input('x', ['batch', 3], 'float32')], {}))
    await expect(requireDevice([builder.build()], { isLocal: true } as never)).rejects.toThrow(/cannot run on a GPU.*got tanh/)
  })

  it('a run names its device, and the result of its check', async () => {
    const { stdout, stderr } = await tutti(...`${training} --json`.split(' '))
    expect(stderr).toMatch(/the first step on the software device equals that on the CPU within .* on one core/)
    expect(JSON.parse(stdout).device).toMatchObject({ plugin: cpuPlugin, isSoftware: true })
  })

  it('a reproducible run of the CPU resumes on the device', async () => {
    await tutti(...'run --data rows.csv --target label --steps 2 --reproducible --out begun'.split(' '))
    const { stdout, stderr } = await tutti(...'run --resume begun --steps 4 --device gpu'.split(' '))
    expect(stdout, stderr).toMatch(/^device +software device/m)
  })

  it('--workers auto starts one worker for each device', async () => {
    const { stdout } = await tutti(...`${training} --workers auto --json`.split(' '))
    expect(JSON.parse(stdout)).toMatchObject({ workers: 2, device: { isSoftware: true } })
  })

  it('tutti doctor names the plugin and each device', async () => {
    expect((await tutti('doctor')).stdout).toMatch(/GPU .*0: software device, 1: software device\s.*interface\s+0\.81/s)
  })

  it.each([
    [`${training} --reproducible`, /reproducible does not work on a GPU/],
    [`${training} --driver onednn`, /driver does not work on a GPU/],
    [`${training} --system auto`, /system auto does not work on a GPU/],
    ['run --system km-lloyd --device gpu', /device/],
    ['run --system rl-a2c --steps 2 --device gpu', /device/],
  ])('tutti %s is refused', async (line, message) => {
    expectOneLine(await tutti(...line.split(' ')), message)
  })

  it.each([
    ['no plugin', () => '', /plugin is not installed.*tutti install gpu.*tutti doctor/],
    ['a missing file', () => 'absent.so', /TUTTI_XLA_PLUGIN names no file/],
    ['another kind of file', () => 'rows.csv', /rows.csv cannot be loaded.*tutti install gpu/],
    ['an incompatible interface', () => standInPlugin(home, 1, 0), /has an unknown interface.*got 1\.0.*tutti install gpu/],
    ["NVIDIA's plugin without a GPU", () => cudaPlugin, /there is no GPU.*tutti doctor/],
  ])('%s ends a run', slowSample(0), async (_, plugin, message) => {
    usePlugin(plugin())
    expectOneLine(await runCommand(`${training} --workers 2`.split(' '), home), message)
  })

  it('a run and tutti doctor explain an old driver', async () => {
    usePlugin(cudaPlugin)
    standInDriver(home)
    vi.stubEnv('LD_LIBRARY_PATH', home)
    vi.stubEnv('DRIVER', '12080')
    expectOneLine(await runCommand(training.split(' '), home), /driver is too old.*580.*update the driver/)
    expect((await runCommand(['doctor'])).stdout).toMatch(/GPU +NVIDIA's driver is too old.*GPU +update the driver/s)
  })

  it('too little memory gives the fix', () => {
    const [mirror, hlo] = [new Mirror(openDevice({ worker: 0 })), new HloBuilder()]
    const tooLarge = mirror.device.compile(hlo.text([hlo.positions([2 ** 46], 0, 'f32')]))
    const attempt = () => mirror.bind(tooLarge, [], [mirror.copyOf(new Float32Array(1))])()
    expect(attempt).toThrow(/the memory of the device is full.*--micro-batches/)
  })
})
