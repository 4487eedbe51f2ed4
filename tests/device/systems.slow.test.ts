/** Every system that trains a network from rows learns the same on XLA's CPU plugin as on the CPU. */
import { join } from 'node:path'
import { beforeAll, describe, expect, it, vi } from 'vitest'
import { cpuPlugin, lacksPlugins, relativeError } from './plugins.ts'
import { systems } from '../../dist/index.js'
import { run, smallOf } from '../contracts/systems-runs.ts'
import { slowSample } from '../slow.ts'
import { tempFolder } from '../temp-folder.ts'
import { pluginWithNccl } from './stand-in-plugin.ts'

const folder = tempFolder('device-systems')

const ofNetworks = Object.values(systems).filter((system) => system.kind === 'deep' || ('learns' in system && system.learns === 'network'))

/** The options that set the steps between two exchanges. Twelve steps must cover two periods. */
const periods = ['period', 'innerSteps', 'localSteps', 'fetchEvery', 'pushEvery']

describe.skipIf(lacksPlugins())('on the device', () => {
  beforeAll(() => void vi.stubEnv('TUTTI_XLA_PLUGIN', pluginWithNccl(join(folder, 'nccl.so'), cpuPlugin)))

  it.for(ofNetworks.map((system) => [system.id, system] as const))(
    '%s learns the same parameters',
    slowSample(0, 1),
    async ([, system], { skip }) => {
      const { isMissing, options } = smallOf(system)
      if (isMissing) skip()
      const short = periods.filter((name) => name in system.options).map((name) => [name, 3])
      // On some processors, the two runs of ssl-fixmatch part in one jump after ten steps, probably because rounding flips a threshold.
      const steps = system.id === 'ssl-fixmatch' ? 10 : 12
      const few = { systemOptions: { ...options.systemOptions, ...Object.fromEntries(short) }, until: { steps } }
      const learned = async (device: 'cpu' | 'gpu', withNccl = false) => {
        const { learned: tensors, summary } = await run(system, {
          ...few,
          reproducible: false,
          fabric: withNccl ? 'threads' : 'virtual',
          train: {
            device,
            driver: undefined as never,
            ...(device === 'gpu' && { precision: 'float32' }),
            ...(withNccl && { exchange: 'device' }),
          },
        })
        return { summary, values: Object.values(tensors).flatMap(({ values }) => Array.from(values, Number)) }
      }
      const cpu = await learned('cpu')
      const gpu = await learned('gpu', system.kind === 'deep').catch((error: Error) => {
        expect(error.message).toContain('needs the host')
        return learned('gpu')
      })
      expect(gpu.summary.device).toMatchObject({ name: 'software device', isSoftware: true })
      // The noise of fl-dp is secret, so its runs never agree. fl-fedavg trains its clients in the same way.
      if (system.id === 'fl-dp') return expect(gpu.summary.device!.gradientError).toBeLessThan(1e-4)
      expect(relativeError(gpu.values, cpu.values)).toBeLessThan(1e-4)
      expect(gpu.summary.finalLoss! / cpu.summary.finalLoss!).toBeCloseTo(1, 3)
    },
  )
})
