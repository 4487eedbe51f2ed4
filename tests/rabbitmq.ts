/** Starts a separate RabbitMQ for a test file. It listens only on the loopback interface, and keeps its files in a temporary folder. */
import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { skipsWithout } from './skips-without.ts'

/** Debian's script in /usr/sbin would switch to the user and the folders of the system's service. */
const server = process.env['RABBITMQ_SERVER'] ?? '/usr/lib/rabbitmq/bin/rabbitmq-server'

/** Without RabbitMQ the tests are skipped: `describe.skipIf(skipsRabbitMq)(…)`. */
export const skipsRabbitMq = skipsWithout('RabbitMQ', existsSync(server), 'install rabbitmq-server, or name its script in RABBITMQ_SERVER')

/** A running broker. */
export interface RabbitMq {
  /** Its URL, with the user and `password`. */
  readonly url: string
  readonly password: string
  /** Ends its processes and removes its folder. */
  stop(): Promise<void>
}

/** Starts the broker, which takes a few seconds. Call it in `beforeAll` of a slow suite, and `stop` in `afterAll`. */
export async function startRabbitMq(): Promise<RabbitMq> {
  // Another process can take a free port before the broker does.
  for (let attempt = 1; ; attempt++) {
    try {
      return await startOnce()
    } catch (error) {
      if (attempt === 3) throw error
    }
  }
}

async function startOnce(): Promise<RabbitMq> {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-rabbitmq-'))
  const [port, epmdPort, nodePort] = await freePorts(3)
  const password = `pw${randomBytes(12).toString('hex')}`
  const settings = [`listeners.tcp.1 = 127.0.0.1:${port}`, 'default_user = tutti', `default_pass = ${password}`, 'log.console = true']
  writeFileSync(join(folder, 'rabbitmq.conf'), `${settings.join('\n')}\n`)
  writeFileSync(join(folder, 'plugins'), '[].\n')
  writeFileSync(join(folder, '.erlang.cookie'), randomBytes(24).toString('hex'), { mode: 0o400 })
  const env = {
    PATH: process.env['PATH'],
    HOME: folder,
    LANG: 'C.UTF-8',
    ERL_EPMD_PORT: `${epmdPort}`,
    ERL_EPMD_ADDRESS: '127.0.0.1',
    ERL_CRASH_DUMP_SECONDS: '0',
    RABBITMQ_NODENAME: `tutti-${port}@localhost`,
    RABBITMQ_DIST_PORT: `${nodePort}`,
    RABBITMQ_CONF_ENV_FILE: join(folder, 'none.conf'),
    RABBITMQ_CONFIG_FILE: join(folder, 'rabbitmq.conf'),
    RABBITMQ_CONFIG_FILES: join(folder, 'conf.d'),
    RABBITMQ_ADVANCED_CONFIG_FILE: join(folder, 'none.config'),
    RABBITMQ_ENABLED_PLUGINS_FILE: join(folder, 'plugins'),
    RABBITMQ_MNESIA_BASE: join(folder, 'data'),
    RABBITMQ_LOG_BASE: join(folder, 'log'),
    // One scheduler without busy waiting leaves the cores to the tests.
    RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS:
      '+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none -start_epmd false -kernel inet_dist_use_interface {127,0,0,1}',
  }
  // The shell ends its process group when its input closes, so nothing is left even if the test process is killed.
  const script = 'exec 3<&0; epmd & ("$0"; kill -KILL 0) & read -r line <&3; kill -KILL 0'
  const group = spawn('sh', ['-c', script, server], { cwd: folder, env, detached: true })
  const closed = once(group, 'close')
  const stop = async (): Promise<void> => {
    group.stdin.destroy()
    await closed
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 })
  }
  try {
    await started(group)
  } catch (error) {
    await stop()
    throw error
  }
  return { url: `amqp://tutti:${password}@127.0.0.1:${port}`, password, stop }
}

function started(group: ChildProcess): Promise<void> {
  return new Promise((resolve, reject) => {
    let output = ''
    const read = (chunk: Buffer): void => {
      output = `${output}${chunk.toString()}`.slice(-100_000)
      if (output.includes('Server startup complete')) resolve()
    }
    group.stdout?.on('data', read)
    group.stderr?.on('data', read)
    group.once('exit', () => reject(new Error(`rabbitmq: the broker did not start\n${output.slice(-2000)}`)))
  })
}

export async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(servers.map((listening) => once(listening, 'listening')))
  const ports = servers.map((listening) => (listening.address() as AddressInfo).port)
  await Promise.all(servers.map((listening) => once(listening.close(), 'close')))
  return ports
}
