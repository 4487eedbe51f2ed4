/** One worker for each GPU, with real Slurm and sshd. Each host has three made-up GPUs, and computes on XLA's CPU plugin. */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { cpuPlugin, lacksPlugins } from '../device/plugins.ts'
import { pluginWithNccl } from '../device/stand-in-plugin.ts'
import { skipsWithout } from '../skips-without.ts'
import { hasSshHosts, SshHosts, withSlurm } from './ssh-hosts.ts'

const training = 'run --workload mlp/waveform --rows 500 --steps 4 --device gpu'

describe.skipIf(lacksPlugins() || skipsWithout('test hosts', hasSshHosts))('GPUs of clusters', () => {
  let hosts: SshHosts
  const onLogin = (command: string) => hosts.run('a', `cd /shared; export TUTTI_XLA_PLUGIN=/shared/plugin.so; ${command}`)

  /** The number of workers on each host. */
  function workersIn(dir: string): Record<string, number> {
    const ranks: { host: string }[] = JSON.parse(readFileSync(join(hosts.shared, dir, 'ranks.json'), 'utf8'))
    return Object.fromEntries(
      Array.from(
        Map.groupBy(ranks, ({ host }) => host),
        ([host, own]) => [host, own.length],
      ),
    )
  }

  beforeAll(async () => {
    const host = { ...withSlurm, mounts: { '/opt/xla': dirname(cpuPlugin) } }
    hosts = await SshHosts.start({ a: host, b: host, c: host })
    pluginWithNccl(join(hosts.shared, 'plugin.so'), '/opt/xla/xla_cpu_pjrt.so')
    return () => hosts.close()
  })

  it.each([
    ['named', '--gres=gpu:2 --nodelist=b', [2]],
    ['unequal', '--nodes 2 --gpus=4 --ntasks-per-node=1', [1, 3]],
    ['equal', '--nodes 2 --gres=gpu:2', [2, 2]],
  ])('a job on %s nodes gets one worker for each allocated GPU', async (dir, options, expected) => {
    await onLogin(`tutti submit ${options} -- ${training} --out ${dir}`)
    expect(await onLogin(`tutti runs --follow ${dir}`)).toMatchObject({ code: 0, stderr: expect.not.stringContaining('srun') })
    expect(Object.values(workersIn(dir)).sort()).toEqual(expected)
  })

  it('a bare name means the GPUs of its host, and NCCL stays off a network that is not trusted', async () => {
    const { code, stderr } = await onLogin(`tutti ${training} --hosts b,c:1 --out bare`)
    expect({ code, stderr }).toEqual({ code: 0, stderr: expect.stringContaining('through the hosts, because NCCL cannot encrypt') })
    expect(workersIn('bare')).toEqual({ b: 3, c: 1 })
  })
})
