import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, type Server } from 'node:net'
import { buffer } from 'node:stream/consumers'
import type { SshHosts } from './ssh-hosts.ts'

const inNetworkOf = (hosts: SshHosts, host: string): string[] => ['--net', '--target', String(hosts.pid(host))]

/** All packets that cross the link of a host during some work. @param filter - An expression of tcpdump */
export async function captured(hosts: SshHosts, host: string, filter: string, work: () => Promise<unknown>): Promise<Buffer> {
  const flags = '-i eth0 -Z root -B 65536 --immediate-mode -U -w -'.split(' ')
  const tcpdump = spawn('nsenter', [...inNetworkOf(hosts, host), 'tcpdump', ...flags, filter])
  const packets = buffer(tcpdump.stdout)
  // It says when it listens.
  await once(tcpdump.stderr, 'data')
  try {
    await work()
  } finally {
    tcpdump.kill('SIGINT')
  }
  return await packets
}

/** Lets the hosts reach a server on this machine's loopback, at the same port of one host. */
export async function forwardPort(hosts: SshHosts, host: string, port: number): Promise<Server> {
  const script = `const server = net.createServer().listen(${port}, () => process.send('', server, () => process.exit()))`
  const child = spawn('nsenter', [...inNetworkOf(hosts, host), process.execPath, '-e', script], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  })
  const [, server] = (await once(child, 'message')) as [string, Server]
  return server.on('connection', (client) => {
    const other = connect(port, '127.0.0.1').on('error', () => client.destroy())
    client.on('error', () => other.destroy())
    client.pipe(other).pipe(client)
  })
}
