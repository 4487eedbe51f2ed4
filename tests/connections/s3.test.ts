/** Tables and run folders on SeaweedFS. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { createServer, type IncomingMessage, request as send } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { data } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { startCommand } from '../cli/start-command.ts'
import { startRelay } from '../sites/relay.ts'
import { tempFolder } from '../temp-folder.ts'
import { installed, startS3, tuttiTrusting } from './programs.ts'

const weed = installed('seaweedfs/bin/weed')
const [home, store] = [tempFolder('s3-client'), tempFolder('s3-store')]
process.env['XDG_CACHE_HOME'] = join(home, 'cache')
const file = 'examples/customers.csv'
const [header, ...lines] = readFileSync(file, 'utf8').trim().split('\n')
const part = (start: number, end: number) => `${[header, ...lines.slice(start, end)].join('\n')}\n`

describe.skipIf(!weed)('S3', () => {
  let s3: Awaited<ReturnType<typeof startS3>>
  beforeAll(async () => {
    s3 = await startS3(weed!, store)
    await s3.put('my data.csv', part(0, 1200))
    await s3.put('sales/part-1.csv', part(0, 500))
    await s3.put('sales/year=2026/part-2.csv', part(500, 1200))
    await s3.put('sales/_SUCCESS', '')
    await s3.put('sales-old/part-1.csv', part(0, 10))
  })
  afterAll(() => s3.stop())
  afterEach(() => vi.unstubAllEnvs())

  async function throughRelay() {
    const relay = await startRelay(s3.port)
    vi.stubEnv('AWS_ENDPOINT_URL', `http://127.0.0.1:${relay.port}`)
    return relay
  }

  /** Sends each request on to the store, unless `intercept` returns a text for its answer, or a status. */
  async function throughProxy(intercept: (request: IncomingMessage) => Promise<string | number | undefined>): Promise<void> {
    const proxy = createServer(async (request, response) => {
      const own = await intercept(request)
      if (own !== undefined) return void response.writeHead(typeof own === 'number' ? own : 200).end(typeof own === 'string' ? own : '')
      const { method, headers, url: path } = request
      request.pipe(
        send({ host: '127.0.0.1', port: s3.port, method, headers, path }, (answer) =>
          answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
        ),
      )
    })
    await once(proxy.listen(0, '127.0.0.1'), 'listening')
    onTestFinished(() => proxy.close().closeAllConnections())
    vi.stubEnv('AWS_ENDPOINT_URL', `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`)
  }

  it('refuses a file that changes after the listing', async () => {
    await s3.put('changing/part-1.csv', part(0, 10))
    await throughProxy(async ({ url }) => void (url!.includes('part-1.csv') && (await s3.put('changing/part-1.csv', part(0, 20)))))
    await expect(data.readFile('s3://lake/changing/')).rejects.toThrow(/cannot be read — PreconditionFailed/)
  })

  it('refuses a key that leaves its folder', async () => {
    // SeaweedFS cannot store such a key, but Amazon's store can.
    const listing = '<ListBucketResult><Contents><Key>odd/../my.csv</Key><Size>4</Size></Contents></ListBucketResult>'
    await throughProxy(async ({ url }) => (url!.includes('list-type') ? listing : undefined))
    await expect(data.readFile('s3://lake/odd/')).rejects.toThrow('the key ../my.csv leaves its folder')
  })

  it('warns of a failed upload, and trains on', async () => {
    let isDown = true
    await throughProxy(async ({ method, url }) => (isDown && method === 'PUT' && url!.includes('/checkpoint/step-') ? 403 : undefined))
    const out = 's3://lake/flaky'
    const command = startCommand(['run', '--data', file, '--steps', '10000000', '--checkpoint-every-seconds', '0.05', '--out', out])
    await command.says('the run continues, and the upload is tried again')
    isDown = false
    command.child.kill('SIGINT')
    expect(await command.ended).toBe(130)
    expect(await s3.keys('flaky/'), command.stderr()).toContain('checkpoint/latest.json')
  })

  it.each(['my data.csv', 'sales', 'sales/', 'sales/**/part-*.csv'])('reads %s like the file', async (key) => {
    expect((await data.readFile(`s3://lake/${key}`)).hash).toBe((await data.readFile(file)).hash)
  })

  it('downloads a file again only if it has changed', async () => {
    using relay = await throughRelay()
    await data.readFile('s3://lake/my data.csv')
    expect(relay.bytes).toBeLessThan(5000)
    for (const rows of [10, 20]) {
      await s3.put('growing.csv', part(0, rows))
      expect((await data.readFile('s3://lake/growing.csv')).rows).toBe(rows)
    }
  })

  it('reads through TLS only if it trusts the certificate', async () => {
    vi.stubEnv('AWS_ENDPOINT_URL', `https://127.0.0.1:${s3.tlsPort}`)
    await expect(data.readFile('s3://lake/sales-old')).rejects.toThrow(/SELF_SIGNED.*set NODE_EXTRA_CA_CERTS/)
    expect((await tuttiTrusting(s3.certFile, 'data', 'show', 's3://lake/sales-old')).stdout).toContain('10 rows')
  })

  it('reads a public bucket without keys', async () => {
    await s3.client.createBucket({ Bucket: 'open' })
    await s3.put('my.csv', part(0, 30), 'open')
    for (const name of ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY']) vi.stubEnv(name, '')
    expect((await data.readFile('s3://open/my.csv')).rows).toBe(30)
  })

  it.each([
    ['s3://lake/nothing', 'made-up', /an empty listing/],
    ['s3://nowhere/my.csv', 'made-up', /NoSuchBucket/],
    ['s3://lake/sales', 'wrong-secret', /SignatureDoesNotMatch.*check AWS_ACCESS_KEY_ID/],
    ['s3://writer:wrong-secret@lake/sales', 'made-up', /expected s3:\/\/BUCKET\/KEY/],
  ])('gives one line for %s with the key %s', async (address, key, reason) => {
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', key)
    const { exitCode, stderr } = await tutti('data', 'show', address)
    expect([exitCode, stderr.split('\n').length, stderr.includes('wrong-secret')]).toEqual([2, 2, false])
    expect(stderr).toMatch(reason)
  })

  it('repeats a cut download, and never reads a part of it', async () => {
    await s3.put('large.csv', `a,b\n${'1,2\n'.repeat(1_000_000)}`)
    using relay = await throughRelay()
    let [cuts, next] = [3, 1e6]
    relay.onBytes = () => {
      if (relay.bytes < next || cuts-- <= 0) return
      next = relay.bytes + 1e6
      relay.cut()
    }
    await expect(data.readFile('s3://lake/large.csv')).rejects.toThrow(/^s3: s3:\/\/lake\/large.csv cannot be read — ECONNRESET/)
    ;[cuts, next] = [1, relay.bytes + 1e6]
    expect((await data.readFile('s3://lake/large.csv')).rows).toBe(1_000_000)
  })

  it('resumes a run whose machine is lost, to the model of an unbroken run', async () => {
    const flags = ['run', '--data', 's3://lake/sales', '--steps', '3000', '--checkpoint-every-seconds', '0.05']
    const env = { ...process.env, XDG_CACHE_HOME: join(home, 'lost') }
    const child = spawn(process.execPath, ['dist/cli/main.js', ...flags, '--out', 's3://lake/runs/a'], { env, stdio: 'ignore' })
    const ended = once(child, 'exit')
    await vi.waitUntil(async () => (await s3.keys('runs/a/')).includes('checkpoint/latest.json'), { timeout: 60_000, interval: 20 })
    child.kill('SIGKILL')
    await ended
    expect(await s3.keys('runs/a/')).not.toContain('running.json')
    expect((await tutti('runs', 's3://lake/runs')).stdout).toContain('unfinished')
    expect((await tutti(...flags, '--out', 's3://lake/runs/a')).stderr).toContain('contains a run')

    const resumed = await tutti('run', '--resume', 's3://lake/runs/a', '--json')
    expect(JSON.parse(resumed.stdout)).toMatchObject({ dir: 's3://lake/runs/a', status: 'done', steps: 3000 })
    await tutti(...flags, '--out', join(home, 'unbroken'))
    const stored = await s3.client.getObject({ Bucket: 'lake', Key: 'runs/a/model.onnx' })
    expect(Buffer.from(await stored.Body!.transformToByteArray()).equals(readFileSync(join(home, 'unbroken/model.onnx')))).toBe(true)
    expect(await s3.keys('runs/a/checkpoint/')).toEqual(['latest.json', 'step-3000.safetensors'])
    expect(await tutti('predict', 's3://lake/runs/a', file)).toEqual(await tutti('predict', join(home, 'unbroken'), file))
    expect(JSON.parse((await tutti('runs', 's3://lake/runs', '--json')).stdout).runs).toMatchObject([{ dir: 's3://lake/runs/a' }])
    expect(readdirSync(join(home, 'cache/tutti/runs'))).toEqual([])
  })

  const fitInto = (out: string, ...more: string[]) => tutti('fit', file, '--estimator', 'logistic-regression', '--out', out, ...more)

  it('keeps a fit, and replaces it only with --force', async () => {
    expect((await fitInto('s3://lake/fit/')).stdout).toContain('model     s3://lake/fit/model.safetensors')
    expect(await s3.keys('fit/')).not.toContain('fit.json')
    expect((await fitInto('s3://lake/fit')).exitCode).toBe(2)
    expect((await fitInto('s3://lake/fit', '--resume-or-start')).stderr).toContain('nothing was left to do')
    expect((await fitInto('s3://lake/fit', '--force')).exitCode).toBe(0)
    await s3.put('begun/command.json', '{}')
    expect((await fitInto('s3://lake/begun', '--resume-or-start')).exitCode).toBe(0)
    expect((await fitInto('s3://lake/sales', '--force')).stderr).toContain('files that are not those of a run')
  })

  it.each([
    ['stream', [file, '--rows', '500'], '1,200 rows'],
    ['compare', ['--workloads', 'ols/linear', '--rows', '1k', '--workers', '1', '--fabrics', 'virtual'], 's3://lake/compare/report.html'],
  ])('keeps and resumes tutti %s', async (command, flags, text) => {
    expect((await tutti(command, ...flags, '--out', `s3://lake/${command}`)).exitCode).toBe(0)
    const { exitCode, stdout, stderr } = await tutti(command, '--resume', `s3://lake/${command}`)
    expect([exitCode, (stdout + stderr).includes(text)], stderr).toEqual([0, true])
  })

  it('checks the right to write before it reads any data', async () => {
    vi.stubEnv('AWS_ACCESS_KEY_ID', 'reader')
    expect((await fitInto('s3://lake/denied')).stderr).toMatch(/^tutti: s3: s3:\/\/lake\/denied cannot be written — AccessDenied.*\n$/)
  })

  it('names the local folder if the last upload fails', async () => {
    using relay = await throughRelay()
    relay.onBytes = () => relay.bytes > 8000 && relay.cut()
    const { exitCode, stdout, stderr } = await fitInto('s3://lake/cut', '--json')
    expect(JSON.parse(stdout).error.code).toBe('STORAGE')
    expect([exitCode, existsSync(join(/the run is in (.*)\n$/.exec(stderr)![1]!, 'model.safetensors'))]).toEqual([1, true])
  })
})
