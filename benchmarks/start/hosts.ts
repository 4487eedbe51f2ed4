/** Measures a whole command on hosts that have only sshd: the time to its first step, and to the report of a problem. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type BenchContext, type BenchRow, median, relativeSpread } from '../../dist/experiments/bench/bench.js'
import { readText } from '../../src/base/memory/machine.ts'
import { bare, hasSshHosts, prepared, SshHosts } from '../../tests/ssh/ssh-hosts.ts'

export const threads = 'one per worker'

const commandOn = (names: string): string =>
  `tutti run --workload mlp/waveform --steps 1 --fabric mpi --workers 2 --hosts ${names} --out /shared/run`

interface Problem {
  /** Commands for root on host c. A restart of the host undoes them. */
  readonly cause?: string
  /** Replaces c in the list of hosts. */
  readonly host?: string
  readonly message: RegExp
  /** Replaces the run. */
  readonly command?: string
}

const printing = (program: string, text: string): string =>
  `printf '#!/bin/sh\\necho ${text}\\n' >/run/program; chmod +x /run/program; mount --bind /run/program /usr/bin/${program}`
const cacheWith = (option: string): string => `mkdir /home/user/.cache; mount -t tmpfs -o uid=user,${option} tmpfs /home/user/.cache`
const dropping = (rule: string): string => `nft 'table ip wall { chain input { type filter hook input priority 0; ${rule} drop; }; }'`

const firewall = { cause: dropping('iif eth0 tcp dport != 22 tcp flags == syn'), message: /cannot connect to c / }

const problems: Readonly<Record<string, Problem>> = {
  'a host that is down': { cause: dropping(''), message: /c cannot be reached .*timed out/ },
  'an unknown name': { host: 'nowhere', message: /Could not resolve hostname nowhere/ },
  'an unknown host key': { host: 'c.lab.test', message: /Host key verification failed/ },
  'a refused key': { cause: 'mount -t tmpfs tmpfs /home/user/.ssh', message: /ssh-copy-id c/ },
  'another architecture': { cause: printing('uname', 'Linux riscv64'), message: /got Linux riscv64/ },
  'an old C library': { cause: printing('getconf', 'glibc 2.17'), message: /C library .*2\.17/ },
  'a full disk': { cause: cacheWith('size=1m'), message: /free some space/ },
  'a noexec folder': { cause: cacheWith('noexec'), message: /TUTTI_KITS.*programs|programs.*TUTTI_KITS/ },
  'a firewall': firewall,
  'a firewall by doctor': { ...firewall, command: 'tutti doctor --hosts b,c >&2' },
}

export async function* run({ log, rounds = 2, kept }: BenchContext): AsyncGenerator<BenchRow> {
  if (!hasSshHosts) return log('start: the other hosts are left out, because they need root and their images (run npm run test:all)')
  await using hosts = await SshHosts.start({ a: prepared, b: bare, c: bare, d: prepared, e: prepared }, { rate: '1gbit', freshKit: true })
  await hosts.output('a', "sed -i 's/^[*]/b,c,d,e/' .ssh/known_hosts")
  const starts = kept.filter((row) => row.case.startsWith('first step on'))
  yield* starts.length === 2 ? starts : await startRows(hosts, rounds, log)
  for (const [name, problem] of Object.entries(problems)) {
    const title = `report of ${name}`
    log(`start: ${title}`)
    const ours = kept.find((row) => row.case === title)?.ours ?? (await secondsToReport(hosts, problem))
    yield { case: title, unit: 's', ours, peer: null, peerName: 'nothing', ratio: null, spread: 0 }
  }
}

async function startRows(hosts: SshHosts, rounds: number, log: BenchContext['log']): Promise<BenchRow[]> {
  const times = { first: [] as number[], second: [] as number[] }
  const baseline: number[] = []
  for (let round = 1; round <= rounds; round++) {
    log(`start: first step on other hosts, round ${round} of ${rounds}`)
    await emptyCaches(hosts)
    times.first.push(await secondsToFirstStep(hosts, 'b,c'))
    times.second.push(await secondsToFirstStep(hosts, 'b,c'))
    baseline.push(await secondsToFirstStep(hosts, 'd,e'))
  }
  return Object.entries(times).map(([name, own]) => {
    const ratios = own.map((seconds, round) => baseline[round]! / seconds)
    return {
      case: `first step on 2 bare hosts, ${name} time`,
      unit: 's',
      ours: median(own),
      peer: median(baseline),
      peerName: 'prepared hosts',
      ratio: median(ratios),
      spread: relativeSpread(ratios),
    }
  })
}

async function emptyCaches(hosts: SshHosts): Promise<void> {
  for (const host of ['a', 'b', 'c']) await hosts.root(host, 'rm -rf /home/user/.cache /shared/run')
}

async function secondsToFirstStep(hosts: SshHosts, names: string): Promise<number> {
  const out = join(hosts.shared, 'run')
  rmSync(out, { recursive: true, force: true })
  const started = performance.now()
  const ended = hosts.output('a', commandOn(names)).then(() => true)
  while (!readText(join(out, 'metrics.jsonl'))?.includes('"step":1')) if (await Promise.race([ended, sleep(10, false)])) break
  const seconds = (performance.now() - started) / 1000
  await ended
  return seconds
}

async function secondsToReport(hosts: SshHosts, { cause = '', host = 'c', message, command }: Problem): Promise<number> {
  await hosts.powerOff('c')
  await hosts.boot('c')
  await emptyCaches(hosts)
  await hosts.root('c', cause)
  const started = performance.now()
  const { code, stderr } = await hosts.run('a', command ?? commandOn(`b,${host}`))
  if (code === 0 || !message.test(stderr)) throw new Error(`start: wrong report of a problem — expected ${message}, got ${stderr}`)
  return (performance.now() - started) / 1000
}
