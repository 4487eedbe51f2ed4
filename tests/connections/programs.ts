/** Starts the real programs that tutti connects to, on the loopback. `npm run test:all` installs them. */
import { execFile, execFileSync, type SpawnOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { vi } from 'vitest'
import { freePorts } from '../rabbitmq.ts'
import { skipsWithout } from '../skips-without.ts'

/** The path of a program in `.build/`, or undefined if it is missing. */
export function installed(path: string): string | undefined {
  const file = fileURLToPath(new URL(`../../.build/${path}`, import.meta.url))
  return skipsWithout(`.build/${path}`, existsSync(file)) ? undefined : file
}

/** Starts a server, and waits until `isReady` resolves to true. Returns the function that ends it. */
export async function startProgram(command: string[], options: SpawnOptions, isReady: () => Promise<boolean> | boolean) {
  // The shell ends its process group when its input closes, so nothing is left even if the test process is killed.
  const script = 'exec 3<&0; ("$@"; kill -KILL 0) & read -r line <&3; kill -KILL 0'
  const group = spawn('sh', ['-c', script, 'sh', ...command], { ...options, detached: true, stdio: ['pipe', 'ignore', 'ignore'] })
  const closed = once(group, 'close')
  await vi.waitUntil(
    async () =>
      Promise.resolve()
        .then(isReady)
        .catch(() => false),
    { timeout: 120_000, interval: 200 },
  )
  return async (): Promise<void> => {
    group.stdin!.destroy()
    await closed
  }
}

const versions = existsSync('/usr/lib/postgresql') ? readdirSync('/usr/lib/postgresql') : []
const postgresPrograms = versions.map((version) => `/usr/lib/postgresql/${version}/bin`).findLast((dir) => existsSync(`${dir}/initdb`))

export const skipsPostgres = (): boolean => skipsWithout('PostgreSQL', postgresPrograms !== undefined)

/** Writes a self-signed certificate for 127.0.0.1 and its key to `NAME.crt` and `NAME.key`. */
export async function writeCertificate(dir: string, name: string) {
  const { generate } = await import('selfsigned')
  const extensions = [{ name: 'subjectAltName' as const, altNames: [{ type: 7 as const, ip: '127.0.0.1' }] }]
  const { cert, private: key } = await generate([{ name: 'commonName', value: name }], { keyType: 'ec', algorithm: 'sha256', extensions })
  const [certFile, keyFile] = [join(dir, `${name}.crt`), join(dir, `${name}.key`)]
  writeFileSync(certFile, cert)
  writeFileSync(keyFile, key, { mode: 0o600 })
  return { cert, key, certFile, keyFile }
}

/** Runs a command in a new process, because Node reads the certificates of other authorities only when it starts. */
export const tuttiTrusting = (certFile: string, ...args: string[]) =>
  promisify(execFile)(process.execPath, ['dist/cli/main.js', ...args], { env: { ...process.env, NODE_EXTRA_CA_CERTS: certFile } })

/** Its user `ann` has the password `se#cret`. With `tls`, it has the certificate `dir/server.crt`, and `bob` logs in with `dir/bob.crt`. */
export async function startPostgres({ tls = false } = {}) {
  // PostgreSQL does not run as root, and its user may not be able to enter TMPDIR.
  const user = process.getuid!() === 0 ? { uid: 65_534, gid: 65_534 } : undefined
  const dir = mkdtempSync(join(user ? '/tmp' : tmpdir(), 'tutti-postgres-'))
  if (user) chownSync(dir, user.uid, user.gid)
  const [port] = await freePorts(1)
  const how = { ...user, cwd: dir, env: { PATH: process.env['PATH'], LANG: 'C.UTF-8', PGPASSWORD: 'se#cret' } }
  const call = (name: string, args: string[], input = '') =>
    execFileSync(`${postgresPrograms}/${name}`, args, { ...how, input, stdio: 'pipe' })
  writeFileSync(join(dir, 'password'), 'se#cret')
  call('initdb', ['-D', 'data', '-A', 'scram-sha-256', '-U', 'ann', '--pwfile=password', '--no-sync'])
  const sql = (text: string, input?: string) =>
    call('psql', ['-h', '127.0.0.1', '-p', `${port}`, '-U', 'ann', '-Atc', text, 'postgres'], input)
  const settings = ['listen_addresses=127.0.0.1', `port=${port}`, `unix_socket_directories=${dir}`, 'fsync=off', 'shared_memory_type=mmap']
  if (tls) {
    const { certFile, keyFile } = await writeCertificate(dir, 'server')
    if (user) chownSync(keyFile, user.uid, user.gid)
    const bob = await writeCertificate(dir, 'bob')
    settings.push('ssl=on', `ssl_cert_file=${certFile}`, `ssl_key_file=${keyFile}`, `ssl_ca_file=${bob.certFile}`)
    const rules = ['hostssl all bob HOST cert', 'host all ann HOST scram-sha-256', 'hostnossl all cy HOST password', 'local all ann trust']
    writeFileSync(join(dir, 'data/pg_hba.conf'), `${rules.join('\n').replaceAll('HOST', '127.0.0.1/32')}\n`)
  }
  const server = [`${postgresPrograms}/postgres`, '-D', 'data', ...settings.flatMap((each) => ['-c', each])]
  const end = await startProgram(server, how, () => sql('select 1').length > 0)
  async function stop(): Promise<void> {
    call('pg_ctl', ['-D', 'data', '-m', 'immediate', 'stop'])
    await end()
    rmSync(dir, { recursive: true, force: true })
  }
  return { port: port!, dir, sql, stop }
}

/** Starts SeaweedFS with the bucket `lake`, and points the S3 clients of this process and its children to it. */
export async function startS3(weed: string, dir: string) {
  const identity = (name: string, actions: string[]) => ({ name, credentials: [{ accessKey: name, secretKey: 'made-up' }], actions })
  const identities = [identity('writer', ['Admin', 'Read', 'Write', 'List']), identity('reader', ['Read', 'List'])]
  writeFileSync(
    join(dir, 's3.json'),
    JSON.stringify({ identities: [...identities, { name: 'anonymous', actions: ['Read:open', 'List:open'] }] }),
  )
  const ports = await freePorts(9)
  const portFlags = ['s3', 'master', 'volume', 'filer'].flatMap((part, at) => [
    `-${part}.port=${ports[at]}`,
    `-${part}.port.grpc=${ports[at + 4]}`,
  ])
  const flags = ['-ip=127.0.0.1', '-ip.bind=127.0.0.1', '-master.telemetry=false', '-master.volumeSizeLimitMB=256', '-volume.max=30']
  Object.assign(process.env, {
    ...{ AWS_ENDPOINT_URL: `http://127.0.0.1:${ports[0]}`, AWS_ACCESS_KEY_ID: 'writer', AWS_SECRET_ACCESS_KEY: 'made-up' },
    ...{ AWS_EC2_METADATA_DISABLED: 'true', AWS_CONFIG_FILE: join(dir, 'none'), AWS_SHARED_CREDENTIALS_FILE: join(dir, 'none') },
    AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true',
  })
  for (const name of Object.keys(process.env))
    if (/^AWS_(PROFILE|SESSION|CONTAINER|WEB_|ROLE|ENDPOINT_URL_)/.test(name)) delete process.env[name]
  const { S3 } = await import('@aws-sdk/client-s3')
  const client = new S3({ region: 'us-east-1', forcePathStyle: true, maxAttempts: 1 })
  const put = (Key: string, Body: string | Buffer, Bucket = 'lake') => client.putObject({ Bucket, Key, Body })
  const { certFile, keyFile } = await writeCertificate(dir, 'store')
  const tls = [`-s3.port.https=${ports[8]}`, `-s3.cert.file=${certFile}`, `-s3.key.file=${keyFile}`]
  const command = [weed, 'server', `-dir=${dir}`, ...flags, '-s3', '-s3.config=s3.json', '-s3.port.iceberg=0', ...portFlags, ...tls]
  const stop = await startProgram(command, { cwd: dir, env: { PATH: process.env['PATH'] } }, async () => {
    await client.createBucket({ Bucket: 'lake' }).catch(() => undefined)
    return (await put('ready', 'yes')).ETag !== undefined
  })
  const keys = async (Prefix: string) =>
    ((await client.listObjectsV2({ Bucket: 'lake', Prefix })).Contents ?? []).map(({ Key }) => Key!.slice(Prefix.length))
  return { port: ports[0]!, tlsPort: ports[8]!, certFile, client, put, keys, stop }
}
