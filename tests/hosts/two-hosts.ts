import { execFileSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * Two simulated hosts: network namespaces with their own names, addresses and routes, joined by one link. Both have a bridge with the same
 * address, as with Docker.
 */
export interface TwoHosts {
  readonly addresses: readonly [string, string]
  readonly subnet: string
  /** Name of each namespace, for `ip netns exec`. */
  readonly names: readonly [string, string]
  /** Name of each end of the link. */
  readonly links: readonly [string, string]
  /**
   * For `--mca plm_rsh_agent`: starts a process on a host in a new environment, as ssh does. It runs the commands of {@link before} first.
   */
  readonly launchAgent: string
  /** Both hosts with two slots each, for `--hostfile`. */
  readonly hostfile: string
  /** Sets shell commands that the second host runs before each process. A `mount` there affects only that process. */
  before(commands: string): void
  /** Runs `ip` on one of the hosts. */
  ip(host: 0 | 1, ...args: readonly string[]): void
  close(): void
}

const subnet = '10.77.0'

/**
 * Creates the two hosts, with a link that is limited to `rate` in each direction. Needs root and iproute2.
 * @param tag - Part of all names, so that several pairs can exist at once.
 */
export function twoHosts(tag: string, rate: string): TwoHosts {
  const names = [`tutti-${tag}-1`, `tutti-${tag}-2`] as const
  const links = [`v${tag}1`, `v${tag}2`] as const
  const addresses = [`${subnet}.1`, `${subnet}.2`] as const
  const folder = mkdtempSync(join(tmpdir(), 'tutti-hosts-'))
  const ip = (...args: string[]): void => {
    execFileSync('ip', args, { stdio: ['ignore', 'ignore', 'pipe'] })
  }
  const close = (): void => {
    for (const name of names) {
      try {
        for (const pid of processesOn(name)) process.kill(pid, 'SIGKILL')
        ip('netns', 'delete', name)
      } catch {
        // The namespace was never created, or is already deleted.
      }
    }
    rmSync(folder, { recursive: true, force: true })
  }
  const before = (commands: string): void => writeFileSync(join(folder, names[1]), commands)
  try {
    for (const name of names) ip('netns', 'add', name)
    ip('link', 'add', links[0], 'netns', names[0], 'type', 'veth', 'peer', 'name', links[1], 'netns', names[1])
    for (const [index, name] of names.entries()) {
      const link = links[index] as string
      ip('-n', name, 'addr', 'add', `${addresses[index]}/24`, 'dev', link)
      ip('-n', name, 'link', 'set', link, 'up')
      ip('-n', name, 'link', 'set', 'lo', 'up')
      ip('-n', name, 'link', 'add', 'docker0', 'type', 'bridge')
      ip('-n', name, 'addr', 'add', '172.17.0.1/16', 'dev', 'docker0')
      ip('-n', name, 'link', 'set', 'docker0', 'up')
      // A token bucket. Its `latency` is the longest time that a packet may wait in it, not a delay.
      execFileSync('tc', ['-n', name, 'qdisc', 'add', 'dev', link, 'root', 'tbf', 'rate', rate, 'burst', '32kb', 'latency', '50ms'], {
        stdio: ['ignore', 'ignore', 'pipe'],
      })
    }
    const launchAgent = join(folder, 'agent.sh')
    const cases = addresses.map((address, index) => `${address}) ns=${names[index]} ;;`).join('\n')
    const clean = 'env -i PATH="$PATH" HOME="$HOME"'
    const inside = `"hostname $ns; [ -f ${folder}/$ns ] && . ${folder}/$ns; $*"`
    writeFileSync(
      launchAgent,
      `#!/bin/sh\nhost=$1\nshift\ncase "$host" in\n${cases}\nesac\nexec ${clean} ip netns exec "$ns" unshare --uts /bin/sh -c ${inside}\n`,
    )
    chmodSync(launchAgent, 0o755)
    const hostfile = join(folder, 'hosts')
    writeFileSync(hostfile, addresses.map((address) => `${address} slots=2\n`).join(''))
    return {
      addresses,
      subnet: `${subnet}.0/24`,
      names,
      links,
      launchAgent,
      hostfile,
      close,
      before,
      ip: (host, ...args) => ip('-n', names[host], ...args),
    }
  } catch (error) {
    close()
    throw error
  }
}

/** Processes that run on a host. @param name - Its namespace. */
export function processesOn(name: string): readonly number[] {
  return execFileSync('ip', ['netns', 'pids', name], { encoding: 'utf8' }).split('\n').filter(Boolean).map(Number)
}
