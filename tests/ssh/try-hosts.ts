/**
 * Keeps test hosts up for trials by hand, until Ctrl-C or SIGTERM. The kinds are bare, mpi, prepared and slurm.
 *
 *     node tests/ssh/try-hosts.ts a:prepared b:bare
 *     .build/on/a 'tutti doctor --hosts b'      runs a command as `user`
 *     .build/on/root@b 'nft list ruleset'       or as root
 */
import { once } from 'node:events'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { shellWord } from '../../src/base/text/shell-word.ts'
import { loginArguments } from './host-command.ts'
import { bare, type HostSpec, prepared, SshHosts, withSlurm } from './ssh-hosts.ts'

const kinds: Record<string, HostSpec> = { bare, mpi: { kind: 'mpi' }, prepared, slurm: withSlurm }

function hostOf(word: string): [string, HostSpec] {
  const [name = '', kind = ''] = word.split(':')
  if (!kinds[kind]) throw new Error(`test hosts: unknown kind in '${word}' — expected one of ${Object.keys(kinds).join(', ')}`)
  return [name, kinds[kind]]
}

const words = process.argv.length > 2 ? process.argv.slice(2) : ['a:prepared', 'b:bare', 'c:bare']
const hosts = await SshHosts.start(Object.fromEntries(words.map(hostOf)))
const scripts = new URL('../../.build/on/', import.meta.url)
mkdirSync(scripts, { recursive: true })
for (const host of hosts.names)
  for (const as of ['user', 'other', 'root'] as const) {
    const login = loginArguments(hosts.pid(host), 'eval "$0"', { as }).map(shellWord).join(' ')
    // After the end of the host, another process may get its id.
    const guard = `[ /proc/${hosts.pid(host)}/root/shared -ef ${shellWord(hosts.shared)} ] || { echo 'the host has ended' >&2; exit 1; }`
    const file = new URL(as === 'user' ? host : `${as}@${host}`, scripts)
    writeFileSync(file, `#!/bin/sh\n${guard}\nexec nsenter ${login} "\${*:-bash}"\n`, { mode: 0o755 })
  }
console.log(`Run commands with .build/on/HOST. /shared is ${hosts.shared}. To end the hosts: kill ${process.pid}`)
await Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')])
rmSync(scripts, { recursive: true })
await hosts.close()
