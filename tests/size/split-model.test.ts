/** A model of 128 MiB, whose weights stay in scratch files. */
import { execFile } from 'node:child_process'
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, describe, expect, it } from 'vitest'
import { data, loadModel, nn, optim, readRun, train, TrainedModel } from '../../dist/index.js'
import { dist, hasMpi } from '../contracts/built.ts'
import { hostsWith, yielding } from '../hosts/cluster-run.ts'
import { canHaveHosts } from '../hosts/launch-on.ts'
import { release } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { initialise } from '../../dist/nn/initialise.js'

const MiB = 2 ** 20
const execute = promisify(execFile)

describe.skipIf(process.platform !== 'linux')('a large split model', { ...release, timeout: 240_000 }, () => {
  const folder = tempFolder('split-model')
  const [file, table, peakScript] = [join(folder, 'wide.onnx'), join(folder, 'rows.csv'), join(folder, 'peak.cjs')]
  const model = nn.mlp([2, ...Array<number>(17).fill(1448), 2])
  const values = Object.fromEntries(model.parameters.map(({ name, shape }) => [name, new Float32Array(shape[0]! * (shape[1] ?? 1))]))
  const rate = 1e-5
  const command = (flags: string): string[] => [
    ...[process.execPath, '-r', peakScript, join(dist, 'cli/main.js'), 'run', '--model', file, '--data', table],
    ...`--steps 1 --global-batch-size 4 --optimizer adam --learning-rate ${rate} ${flags}`.split(' '),
  ]

  beforeAll(() => {
    initialise(model.parameters, 1, values)
    new TrainedModel(model, values).save(file)
    writeFileSync(table, ['a,b,y', ...Array.from({ length: 40 }, (_, row) => `${Math.sin(row)},${Math.cos(row)},c${row % 2}`)].join('\n'))
    const copyStatus = "fs.writeFileSync(__filename + '.txt', fs.readFileSync('/proc/self/status'))"
    writeFileSync(peakScript, `const fs = require('node:fs'); process.on('exit', () => ${copyStatus})`)
  })

  /** The first step of Adam moves a weight by at most the learning rate. A misplaced part would differ by far more. */
  function expectOneStep(trained: TrainedModel): void {
    // The command replaces the last layer.
    for (const [name, before] of Object.entries(values).slice(0, -2)) {
      const after = trained.values[name]!
      let most = 0
      for (let at = 0; at < before.length; at++) most = Math.max(most, Math.abs(after[at]! - before[at]!))
      expect(most / rate, name).toBeCloseTo(1, 1)
    }
  }

  it.skipIf(!hasMpi())('trains under a memory limit per process at which one worker fails', async () => {
    const out = join(folder, 'limited')
    // This limit also counts private memory that is never touched. V8 reserves 512 MiB for the code of each of a process's three threads.
    const limitMiB = 640 + 3 * 512
    const limited = (flags: string) => execute('sh', ['-c', `ulimit -d ${limitMiB * 1024}; exec "$@"`, 'sh', ...command(flags)])
    await expect(limited(`--fabric mpi --workers 1 --out ${out}-alone`)).rejects.toThrow(/segment .* cannot be created/)
    await limited(`--system fsdp --fabric mpi --workers 4 --out ${out}`)
    const { config, ranks } = readRun(out)
    const driverBytes = 1024 * Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`${peakScript}.txt`, 'utf8'))![1])
    expect(driverBytes).toBeLessThan(200 * MiB)
    for (const { peakRssBytes } of ranks) expect(peakRssBytes).toBeLessThan(400 * MiB)
    const usedBytes = ranks.reduce((sum, { peakRssBytes }) => sum + peakRssBytes, driverBytes)
    expect(Math.abs(config.preflight.memoryBytes / usedBytes - 1)).toBeLessThan(0.25)
    expectOneStep(loadModel(out))
  })

  it.skipIf(!canHaveHosts)('sends rows and columns to another host, and back', async () => {
    const hosts = hostsWith('the installed MPI', 2)
    const words = command(`--system tp --fabric mpi --workers 2 --hosts ${hosts.addresses[1]}:2 --out far`)
    await execute(...hosts.command(0, ...yielding, ...words, ...hosts.flags))
    expectOneStep(loadModel(hosts.localOf(0, 'far')))
  })

  it('keeps its values after its files are overwritten or deleted', async () => {
    const [copy, out] = [join(folder, 'copy.onnx'), join(folder, 'deleted')]
    copyFileSync(file, copy)
    const start = loadModel(copy)
    writeFileSync(copy, 'overwritten')
    const rows = data.fromArrays({ features: Float32Array.of(1, 2, 3, 4, -1, 2, 3, -4), shape: [4, 2], target: Int32Array.of(0, 1, 1, 0) })
    const spread = { system: 'gpipe', systemOptions: { microBatches: 1 }, workers: 2, warmUpSteps: 0, keepBest: true, out }
    const optimizer = optim.adam({ learningRate: rate })
    const run = await train({ model: start, data: rows, validation: rows, optimizer, until: { steps: 1 }, ...spread })
    rmSync(out, { recursive: true })
    for (const trained of [run.model, run.best!.model]) expectOneStep(trained)
  })
})
