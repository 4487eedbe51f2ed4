/** The commands of docs/how-to/kubernetes.md, with the variables, files and names that the MPI operator gives to its launcher. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it, onTestFailed } from 'vitest'
import { readRun } from '../../dist/index.js'
import { skipsWithout } from '../skips-without.ts'
import type { HostCommand } from './host-command.ts'
import { hasSshHosts, prepared, SshHosts, shortWaits } from './ssh-hosts.ts'

const page = readFileSync(new URL('../../docs/how-to/kubernetes.md', import.meta.url), 'utf8')
const pods = ['train-worker-0', 'train-worker-1'] as const
const fullName = (pod: string): string => `${pod}.train.default.svc`
const env = {
  ...shortWaits,
  OMPI_MCA_orte_keep_fqdn_hostnames: 'true',
  OMPI_MCA_orte_default_hostfile: '/etc/mpi/hostfile',
  OMPI_MCA_plm_rsh_args: '-o ConnectionAttempts=10',
  OMPI_MCA_orte_set_default_slots: '1',
}

describe.skipIf(skipsWithout('test hosts', hasSshHosts))('with the settings of the MPI operator', () => {
  let hosts: SshHosts
  const write = (path: string, lines: readonly string[]) => hosts.write('launcher', path, `${lines.join('\n')}\n`, { as: 'root' })

  /** Only running pods have a name, and a line in the discovery script. */
  async function setRunning(running: readonly string[]): Promise<void> {
    await write('/etc/new-hosts', ['127.0.0.1 localhost', ...running.map((pod) => `${hosts.address(pod)} ${fullName(pod)}`)])
    await write('/etc/mpi/new', ['#!/bin/sh', ...running.map((pod) => `echo ${fullName(pod)}`)])
    await hosts.root('launcher', 'cd /etc; mv new-hosts hosts; chmod +x mpi/new; mv mpi/new mpi/discover_hosts.sh')
  }

  function launch(command: string): HostCommand {
    const run = hosts.spawn('launcher', command, { env })
    onTestFailed(() => console.log(run.stderr))
    return run
  }

  beforeAll(async () => {
    hosts = await SshHosts.start({ launcher: prepared, [pods[0]]: prepared, [pods[1]]: prepared })
    // With some network plug-ins, no two pods share a subnet.
    for (const host of hosts.names)
      await hosts.root(host, `ip address flush eth0; ip address add ${hosts.address(host)}/32 dev eth0; ip route add 10.77.0.0/24 dev eth0`)
    const hostfile = pods.map((pod) => `${fullName(pod)} slots=1`)
    await write('/etc/mpi/hostfile', hostfile)
    await hosts.write('launcher', '.ssh/config', 'StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\n')
    return () => hosts.close()
  })

  it('the command of the manifest waits for a late pod', async () => {
    await setRunning([pods[0]])
    const [command] = /exec tutti .*\n.*/.exec(page)!
    const run = launch(`${command.replace('\n', '').replaceAll('workers 8', 'workers 2')} --steps 5`)
    await run.printed(/waiting up to .*train-worker-1/)
    await setRunning(pods)
    expect(await run.ended).toMatchObject({ code: 0, stderr: expect.not.stringContaining('sending') })
    expect(readRun(join(hosts.shared, 'train')).ranks.map(({ host }) => host)).toEqual(pods)
  })

  it('a run follows the discovery script, and saves when the launcher is deleted', async () => {
    await setRunning([])
    const flags = '--workload mlp/waveform --steps 10000000 --fabric mpi --hosts-from /etc/mpi/discover_hosts.sh --out /shared/elastic'
    const run = launch(`tutti run ${flags}`)
    await run.printed(/waiting up to/)
    await setRunning([pods[1]])
    await Promise.race([hosts.output('launcher', 'until grep -qs step /shared/elastic/metrics.jsonl; do sleep 0.1; done'), run.ended])
    await setRunning(pods)
    await run.printed(/continuing with 2 workers/)
    run.kill('SIGTERM')
    await run.ended
    const { summary } = readRun(join(hosts.shared, 'elastic'))
    expect(summary).toMatchObject({ status: 'interrupted', restarts: [{ kind: 'grown', workersBefore: 1, repeatedSteps: 0 }] })
    expect(JSON.parse(await hosts.read('launcher', '/shared/elastic/checkpoint/latest.json'))).toMatchObject({ step: summary.steps })
    await expect.poll(() => hosts.left(), { timeout: 60_000, interval: 250 }).toEqual([])
  })
})
