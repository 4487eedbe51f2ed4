/** Hosts that have only sshd get a kit, and every problem of a host gets one line. The tests build on each other. */
import { existsSync, readFileSync, realpathSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { skipsWithout } from '../skips-without.ts'
import { bare, hasSshHosts, prepared, SshHosts } from './ssh-hosts.ts'

const openMpi5 = fileURLToPath(new URL('../../.build/openmpi', import.meta.url))
const kits = '.cache/tutti/kits'
const train = 'tutti run --workload mlp/waveform --steps 20 --fabric mpi --json'
const oddHome = `/home/it's $(id) here`

describe.skipIf(skipsWithout('test hosts', hasSshHosts))('hosts with only sshd', { timeout: 300_000 }, () => {
  let hosts: SshHosts
  beforeAll(async () => {
    const mounts = existsSync(openMpi5) ? { '/opt/mpi5': realpathSync(openMpi5) } : {}
    hosts = await SshHosts.start({ a: { ...prepared, mounts }, b: bare, c: bare }, { freshKit: true })
    return () => hosts.close()
  }, 120_000)

  /** The lines of `tutti doctor`, by host. */
  async function doctor(flags: string, variables = ''): Promise<Record<string, string>> {
    const { stdout, stderr } = await hosts.run('a', `${variables} tutti doctor --json ${flags}`)
    const checks = JSON.parse(stdout).checks as Record<string, string>[]
    return { stderr, ...Object.fromEntries(checks.map(({ name, status, detail, mend }) => [name, `${status}: ${detail} (${mend})`])) }
  }

  /** Replaces a program of a host until the test ends. */
  async function replace(host: string, program: string, script: string): Promise<void> {
    await hosts.write(host, `/usr/local/bin/${program}`, `#!/bin/sh\n${script}\n`, { as: 'root' })
    await hosts.root(host, `chmod 755 /usr/local/bin/${program}`)
    onTestFinished(async () => void (await hosts.root(host, `rm /usr/local/bin/${program}`)))
  }

  it('reports all problems at once, and accepts no host key', async () => {
    const aliases = 'Host stranger\n HostName b\n UserKnownHostsFile ~/new-keys\nHost far.away\n HostName c\n User other\n Port 2222\n'
    await hosts.write('a', '.ssh/config', aliases)
    await replace('b', 'uname', 'echo Linux riscv64')
    await replace('c', 'getconf', 'echo glibc 2.17')
    await hosts.write('a', 'list.txt', 'b\n')
    const lines = await doctor(`--hosts 'a,b,c,stranger,nobody@b,nowhere,list.txt,$(id>ran)'`)
    expect(lines['a']).toMatch(/^ok: .* this machine/)
    expect(lines['b']).toMatch(/^problem: .* got Linux riscv64 \(start the run on a host of its kind/)
    expect(lines['c']).toMatch(/glibc 2\.\d+ or newer, got 2\.17 \(start the run on the host with the oldest system/)
    expect(lines['stranger']).toMatch(/Host key verification failed.*ssh stranger true/)
    expect(lines['nobody@b']).toMatch(/Permission denied.*ssh-copy-id nobody@b/)
    expect(lines['nowhere']).toContain('Could not resolve')
    expect(lines['list.txt']).toContain('name a file of hosts with --hosts-from')
    expect(await hosts.output('a', 'ls')).not.toMatch(/new-keys|ran/)
  })

  it('sends nothing with --no-kit, and names what each host lacks', async () => {
    const { code, stderr, stdout } = await hosts.run('a', `${train} --workers 2 --hosts b,c --no-kit`)
    expect(code).toBe(1)
    expect(stdout + stderr).toMatch(/b cannot run tutti .* no Node .* no tutti .* no Open MPI .*--no-kit\); c cannot run tutti/)
    expect(await hosts.output('b', 'ls -A')).not.toContain('.cache')
  })

  it('leaves nothing after a cut or damaged transfer', async () => {
    await replace('b', 'head', '/usr/bin/head -c 100000; pkill -n sshd')
    await replace('c', 'head', '/usr/bin/head "$@" >/dev/null; echo other bytes')
    // The driver drops an archive that may be damaged, and packing it again would take long.
    await hosts.output('a', `ln ${kits}/*.tgz .`)
    const lines = await doctor('--hosts b,c')
    expect(lines['b']).toMatch(/did not get the kit.*try again/)
    expect(lines['c']).toMatch(/did not get the kit.*another SHA-256/)
    for (const host of ['b', 'c']) await expect.poll(() => hosts.output(host, `ls ${kits}`), { timeout: 30_000 }).toBe('lock\n')
    await hosts.output('a', `ln *.tgz ${kits}`)
  })

  it('explains a full disk, a quota and a folder that may hold no programs', async () => {
    await hosts.root('b', 'mount -t tmpfs -o size=20m tmpfs /mnt')
    await hosts.root('c', 'mount -t tmpfs -o noexec tmpfs /mnt')
    expect((await doctor('--hosts b', 'TUTTI_KITS=/mnt'))['b']).toMatch(/free in \/mnt\/tutti-kits, got 20.* MiB .*TUTTI_KITS/)
    // df does not show a quota.
    await replace('b', 'df', 'exec /usr/bin/df -Pk /')
    const lines = await doctor('--hosts b,c', 'TUTTI_KITS=/mnt')
    expect(lines['b']).toMatch(/No space left.*TUTTI_KITS/)
    expect(lines['c']).toMatch(/noexec.*TUTTI_KITS/)
    expect(await hosts.output('b', 'ls /mnt/tutti-kits')).toBe('lock\n')
  })

  it('trains with dots, accounts, aliases, tcsh and an odd home, and keeps the last two kits', async () => {
    await hosts.root('a', 'echo 127.0.1.1 me.lab.test >>/etc/hosts; rm /home/user/.ssh/authorized_keys')
    await hosts.output('c', 'usermod -s /usr/bin/tcsh -m -d "$(cat)" other', { as: 'root', input: oddHome })
    await hosts.output('b', `mkdir ${kits}/kit-{older,old} && touch -d yesterday ${kits}/kit-older && echo 'printf Welcome' >.bashrc`)
    const { code, stderr, stdout } = await hosts.run('a', `${train} --workers 3 --hosts me.lab.test,user@b.lab.test,far.away`)
    expect(code, stderr + stdout).toBe(0)
    expect(stderr).toContain(`to user@b.lab.test:/home/user/${kits}, far.away:${oddHome}/${kits}; to remove them:`)
    expect(await hosts.output('b', `ls ${kits}`)).toMatch(/^kit-\w{16}\nkit-old\nlock\n$/)
    await expect.poll(() => hosts.left(), { timeout: 30_000 }).toEqual([])
  })

  it('names a firewall before it sends anything, and replaces only a kit that has lost a file', async () => {
    const rules = 'iif lo accept; ct state established accept; tcp dport { 22, 2222 } accept; th dport 50000-50030 accept'
    for (const host of hosts.names)
      await hosts.root(host, `echo 'table ip wall { chain in { type filter hook input priority 0; policy drop; ${rules}; }; }' | nft -f -`)
    await hosts.output('b', `rm ${kits}/*/lib/libmpi.so.40`)
    const { stderr } = await hosts.run('a', `${train} --workers 2 --hosts b,far.away`)
    expect(stderr).toMatch(/b cannot connect to a .*start the run on one of the hosts/)
    expect(stderr).not.toContain('sending')
    const lines = await doctor('--hosts b,far.away')
    expect(lines['stderr']).not.toContain('sending')
    expect(lines['b']).toContain('fix the network first')
    expect(lines['network']).toMatch(/cannot connect to .* no answer .*--ports 50000-50100/)
    // Only the probes test a host that needs no kit.
    expect((await doctor('--hosts a,far.away'))['network']).toMatch(/cannot connect to .* port \d+ — .* no answer/)
    expect((await doctor('--hosts b,far.away --ports 50000-50030'))['stderr']).toMatch(/sending .* to b:\S+; /)
    await expect.poll(() => hosts.left(), { timeout: 30_000 }).toEqual([])
  })

  it('trains through the open ports, avoids a dead network, and sends no secret', async () => {
    for (const [at, host] of hosts.names.entries())
      await hosts.root(host, `ip link add dead up type veth peer name end; ip link set end up; ip address add 10.9.0.${at + 1}/24 dev dead`)
    const secrets = 'AWS_SECRET_ACCESS_KEY=hush TUTTI_AMQP_URL=amqp://me:hush@a TUTTI_MY_TOKEN=hush'
    const flags = '--steps 100000000 --workers 3 --hosts a,b,far.away --ports 50000-50030 --out walled --checkpoint-every-seconds 1'
    const running = hosts.spawn('a', `echo $$ >pid; TUTTI_DATA=/some/folder ${secrets} exec ${train} ${flags}`)
    await expect.poll(() => hosts.output('a', 'ls walled/checkpoint'), { timeout: 120_000, interval: 500 }).toContain('latest.json')
    const variables = await hosts.output('b', 'for pid in $(pgrep -u user); do cat /proc/$pid/{environ,cmdline}; done 2>&1; true')
    expect(variables).toContain('TUTTI_KIT=')
    expect(variables).toContain('TUTTI_DATA=/some/folder')
    expect(variables).not.toContain('hush')
    expect((await doctor('--hosts b --remove-kits'))['b']).toContain('a run uses 1 kit')
    await hosts.output('a', 'kill $(cat pid)')
    expect(await running.ended).toMatchObject({ code: 130, stderr: expect.not.stringContaining('sending') })
  })

  it('fits a large table through these ports, which needs two starts of mpirun at once', async () => {
    for (const host of hosts.names) await hosts.root(host, 'ip link delete dead')
    await hosts.write('a', '/shared/table.csv', readFileSync(new URL('../../examples/customers.csv', import.meta.url)))
    const fit = 'tutti fit /shared/table.csv --target stays --estimator logistic-regression --no-refit --json'
    const printed = await hosts.output('a', `TUTTI_SCRATCH_ABOVE=1000 ${fit} --fabric mpi --workers 2 --hosts a,b --ports 50000-50030`)
    expect(JSON.parse(printed).accuracy).toBeGreaterThan(0.6)
  })

  it.skipIf(skipsWithout('Open MPI 5', existsSync(openMpi5)))('sends Open MPI 5, too', async () => {
    await hosts.output('a', `PATH=/opt/mpi5/bin:$PATH TUTTI_ONEDNN=off ${train} --workers 2 --hosts a,user@b.lab.test --ports 50000-50030`)
    expect(await hosts.output('b', `ls ${kits}/*/bin`)).toContain('prted')
  })

  it('removes all that it has sent', async () => {
    await expect.poll(() => hosts.left(), { timeout: 30_000 }).toEqual([])
    const lines = await doctor('--hosts b,far.away --remove-kits')
    for (const name of ['b', 'far.away']) expect(lines[name]).toMatch(/^ok: removed \d+ MiB from /)
    for (const host of ['a', 'b']) expect(await hosts.output(host, 'ls .cache/tutti')).not.toContain('kits')
  })
})
