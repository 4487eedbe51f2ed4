/** Exchanges from device to device, with a stand-in for NCCL that gives wrong numbers if a wait is missing. */
import { join } from 'node:path'
import { beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { cpuPlugin, lacksPlugins } from './plugins.ts'
import { nn, optim, type TrainSpec } from '../../dist/index.js'
import { hasMpi } from '../contracts/built.ts'
import { runCommand } from '../cli/start-command.ts'
import { release } from '../slow.ts'
import { distance, run } from '../systems/small-run.ts'
import { tempFolder } from '../temp-folder.ts'
import { expectLikeCpu } from './like-cpu.ts'
import { pluginWithNccl } from './stand-in-plugin.ts'

const folder = tempFolder('exchanges')
const small = { model: nn.mlp([21, 32, 32, 32, 3]), workers: 2, until: { steps: 12 }, precision: 'float32' } as const
const onGpu = { ...small, system: 'bsp', device: 'gpu' } as const
/** The features, the target and the weight of a row. */
const rowBytes = 4 * (21 + 2)

describe.skipIf(lacksPlugins())('exchanges on the devices', () => {
  beforeAll(() => void pluginWithNccl(join(folder, 'nccl.so'), cpuPlugin))
  beforeEach(() => void vi.stubEnv('TUTTI_XLA_PLUGIN', join(folder, 'nccl.so')))

  it.each<[string, number, Partial<TrainSpec>]>([
    ['bsp', 24, {}],
    ['hvd', 24, { systemOptions: { bucketBytes: 2048 }, microBatches: 2 }],
    ['local', 24, { systemOptions: { localSteps: 3 } }],
    ['diloco', 24, { systemOptions: { innerSteps: 3 } }],
    ['fsdp', 16, { workers: 3, gradClipNorm: 0.1, gradClipValue: 0.02, optimizer: optim.sgd({ learningRate: 0.1, momentum: 0.9 }) }],
    ['tp', 48, {}],
    ['gpipe', 24, { workers: 4, systemOptions: { replicas: 2, microBatches: 2 } }],
  ])('%s learns as on the CPU, and uploads little more than its %i rows', async (system, rows, more) => {
    const { cpu, gpu } = await expectLikeCpu({ ...small, system, ...more })
    expect(gpu.summary.device).toMatchObject({ exchange: 'device', downloadedBytesPerStep: 4 })
    expect(gpu.summary.device!.uploadedBytesPerStep).toBeLessThan(rows * rowBytes + 1024)
    const [found, expected] = [gpu, cpu].map(({ traffic }) => traffic.links.reduce((sum, { bytes }) => sum + bytes, 0))
    expect(found! / expected!).toBeCloseTo(1, 0)
  })

  it('uses the hosts if the user or the system asks for that', async () => {
    expect((await run({ ...onGpu, exchange: 'host' })).summary.device!.exchange).toBeUndefined()
    expect((await run({ ...onGpu, system: 'qsgd' })).summary.device!.exchange).toBeUndefined()
    await expect(run({ ...onGpu, system: 'ssp', exchange: 'device' })).rejects.toThrow('a parameter server needs the host')
    await expect(run({ ...small, exchange: 'device' })).rejects.toThrow('the exchange device needs GPUs')
  })

  it('keeps dropout, running statistics and the best parameters', async () => {
    const model = nn.model('mixed', { x: [21] }, ({ x }) => {
      const hidden = nn.dropout(nn.relu(nn.batchNorm(nn.dense(x, 32))), 0.2)
      return nn.dense(nn.relu(nn.dense(hidden, 32)), 3)
    })
    for (const system of ['fsdp', 'diloco']) {
      const systemOptions = system === 'diloco' ? { innerSteps: 3 } : {}
      const { cpu, gpu } = await expectLikeCpu({ ...small, model, system, systemOptions, keepBest: true, evaluateEvery: 4 })
      expect(gpu.summary.device!.exchange).toBe('device')
      expect(distance(gpu.best as never, cpu.best as never)).toBeLessThan(1e-4)
    }
  })

  it('resumes the arrays of diloco', async () => {
    const spec = { ...onGpu, system: 'diloco', systemOptions: { innerSteps: 3 } }
    const out = join(folder, 'diloco')
    await run({ ...spec, until: { steps: 6 }, out })
    expect(distance(await run({ ...spec, out, resume: out }), await run(spec))).toBeLessThan(1e-6)
  })

  it.each(['bsp', 'gpipe'])('%s reports that it has diverged', async (system) => {
    const diverging = run({ ...onGpu, system, optimizer: optim.sgd({ learningRate: 1e30 }), out: join(folder, system) })
    await expect(diverging).rejects.toMatchObject({ code: 'DIVERGED' })
  })

  it.for([
    ['fsdp', 'threads'],
    ['bsp', 'mpi'],
  ] as const)('%s continues from its checkpoint after a worker on %s was lost', async ([system, fabric], { skip }) => {
    if (fabric === 'mpi' && !hasMpi()) skip()
    const spec = { ...onGpu, system, fabric, until: { steps: 40 }, checkpointEverySeconds: 0.001 }
    const broken = await run({ ...spec, restarts: 1, faults: [{ rank: 1, kind: 'crash', afterOperations: 70 }] })
    expect(broken.summary).toMatchObject({ restarts: [{}], device: { exchange: 'device' } })
    expect(distance(broken, await run({ ...spec, fabric: 'threads' }))).toBeLessThan(1e-6)
  })

  const command = (trait: 'SPOILS' | 'ONE_GPU', flags: string) => {
    vi.stubEnv('TUTTI_XLA_PLUGIN', pluginWithNccl(join(folder, `${trait}.so`), cpuPlugin, trait))
    const line = `run --workload mlp/waveform --rows 600 --steps 4 --workers 2 --device gpu --force --out ${join(folder, trait)}${flags}`
    return runCommand(line.split(' '))
  }

  it('stops if the first exchange differs from that of the hosts', async () => {
    expect((await command('SPOILS', '')).stderr).toMatch(/the first allReduce of NCCL is wrong.*--exchange host/)
  })

  it('lets workers that share a GPU use the hosts, unless processes are told not to', release, async () => {
    expect((await command('ONE_GPU', '')).stderr).toContain('through the hosts, because some of them share a GPU')
    expect((await command('ONE_GPU', ' --exchange device')).stderr).toContain('NCCL refuses threads that share a GPU')
    expect((await command('ONE_GPU', ' --exchange device --fabric mpi')).stdout).toContain('with NCCL')
  })
})
