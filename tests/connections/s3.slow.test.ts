/** Tables and run folders on SeaweedFS. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, request as send } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { data } from '../../dist/index.js'
import { RemoteFolder } from '../../src/engine/records/remote-folder.ts'
import { tutti } from '../cli/run-command.ts'
import { startCommand } from '../cli/start-command.ts'
import { type Files, parquet, partitionedDelta, testPaths } from '../contracts/path-contract.ts'
import { withWarnings } from '../estimators/with-warnings.ts'
import { startRelay } from '../sites/relay.ts'
import { tempFolder } from '../temp-folder.ts'
import { installed, startS3, tuttiTrusting } from './programs.ts'
import { release } from '../slow.ts'

const weed = installed('seaweedfs/bin/weed')
const [home, store] = [tempFolder('s3-client'), tempFolder('s3-store')]
process.env['XDG_CACHE_HOME'] = join(home, 'cache')
const file = 'examples/customers.csv'
const [header, ...lines] = readFileSync(file, 'utf8').trim().split('\n')
const part = (start: number, end: number) => `${[header, ...lines.slice(start, end)].join('\n')}\n`
/** Makes the proxy end the connection in the middle of an answer. */
const breaks = Symbol('breaks')
const refusal = (code: string) => `<Error><Code>${code}</Code><Message>refused</Message></Error>`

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
  async function throughProxy(
    intercept: (request: IncomingMessage) => Promise<string | number | typeof breaks | undefined>,
  ): Promise<void> {
    const proxy = createServer(async (request, response) => {
      const own = await intercept(request)
      if (typeof own === 'number') return void response.writeHead(own).end()
      if (typeof own === 'string') return void response.writeHead(own.startsWith('<Error>') ? 403 : 200).end(own)
      const { method, headers, url: path } = request
      request.pipe(
        send({ host: '127.0.0.1', port: s3.port, method, headers, path }, (answer) => {
          response.writeHead(answer.statusCode!, answer.headers)
          if (own === breaks) answer.once('data', (bytes: Buffer) => response.write(bytes.subarray(0, 100), () => response.destroy()))
          else answer.pipe(response)
        }),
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
    await expect(data.readFile('s3://lake/odd/')).rejects.toThrow('the key odd/../my.csv leaves its folder')
  })

  it('continues a listing without a token, and never reads only its start', async () => {
    for (const at of [0, 1]) await s3.put(`paged/part-${at}.csv`, part(10 * at, 10 * at + 10))
    const first = `<Contents><Key>paged/part-0.csv</Key><Size>${Buffer.byteLength(part(0, 10))}</Size></Contents>`
    const listing = `<ListBucketResult><IsTruncated>true</IsTruncated>${first}</ListBucketResult>`
    let advances = true
    await throughProxy(async ({ url }) =>
      /list-type.*paged/.test(url!) && !(advances && url!.includes('start-after')) ? listing : undefined,
    )
    expect((await data.readFile('s3://lake/paged/')).rows).toBe(20)
    advances = false
    await expect(data.readFile('s3://lake/paged/')).rejects.toThrow('lists only its first keys')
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

  it('continues a download that is cut again and again, and never reads a part of it', async () => {
    await s3.put('large.csv', `a,b\n${'1,2\n'.repeat(500_000)}`)
    using relay = await throughRelay()
    let next = 4e5
    relay.onBytes = () => {
      if (relay.bytes < next) return
      next = relay.bytes + 4e5
      relay.cut()
    }
    vi.stubEnv('AWS_MAX_ATTEMPTS', '1')
    await expect(data.readFile('s3://lake/large.csv')).rejects.toThrow(/^s3: s3:\/\/lake\/large.csv cannot be read — the connection ended/)
    vi.stubEnv('AWS_MAX_ATTEMPTS', '')
    expect((await data.readFile('s3://lake/large.csv')).rows).toBe(500_000)
  })

  let folders = 0
  async function folderOf(files: Files): Promise<string> {
    const folder = `tables/${folders++}`
    for (const [name, content] of Object.entries(files)) await s3.put(`${folder}/${name}`, Buffer.from(content))
    return `s3://lake/${folder}`
  }

  describe('paths', release, () => testPaths(folderOf, data.readFile))

  describe('a large table', () => {
    beforeEach(() => void vi.stubEnv('TUTTI_SCRATCH_ABOVE', '0'))

    describe('paths', release, () => testPaths(folderOf, data.readFile))

    it('is not downloaded for its first rows', async () => {
      await s3.put('long.csv', `a,b\n${'1,2\n'.repeat(5_000_000)}`)
      using relay = await throughRelay()
      expect((await data.readFile('s3://lake/long.csv', { rows: 10 })).rows).toBe(10)
      expect(relay.bytes).toBeLessThan(5e6)
    })

    it('is read by threads, whose errors name the object and the line', async () => {
      expect((await data.readFile('s3://lake/sales', { workers: 2 })).hash).toBe((await data.readFile(file)).hash)
      await s3.put('bad.csv', `a,b\n${'1,2\n'.repeat(20_000)}1,2,3\n${'1,2\n'.repeat(5000)}`)
      await expect(data.readFile('s3://lake/bad.csv', { workers: 2 })).rejects.toThrow('s3://lake/bad.csv line 20002:')
    })

    it('is refused if it changes after the listing', async () => {
      await s3.put('moving/part-1.csv', part(0, 10))
      await throughProxy(async ({ headers }) => void (headers.range && (await s3.put('moving/part-1.csv', part(0, 20)))))
      await expect(data.readFile('s3://lake/moving/')).rejects.toThrow(/s3:\/\/lake\/moving\/part-1.csv cannot be read.*has changed/)
    })

    it('is read in spite of a busy store and of answers that break', async () => {
      let numRanges = 0
      await throughProxy(async ({ headers }) => (headers.range && ([503, breaks, breaks] as const)[numRanges++]) || undefined)
      expect((await data.readFile('s3://lake/sales')).hash).toBe((await data.readFile(file)).hash)
      expect(numRanges).toBeGreaterThan(3)
    })
  })

  it('downloads only the files that it reads', async () => {
    const folder = await folderOf({ ...partitionedDelta, '_temporary/0/c.parquet': 'half', 'README.md': 'text' })
    const names: string[] = []
    await throughProxy(async ({ url }) => void names.push(...(/[^/0]*.\.\w+(?=\?x-id=GetObject)/.exec(url!) ?? [])))
    expect((await data.readFile(folder)).rows).toBe(2)
    expect(names.sort()).toEqual(['0.json', '1.json', 'a.parquet', 'b.parquet'])
  })

  it('warns if it may not look for the log above a partition', async () => {
    const folder = await folderOf({ 'year=1/a.parquet': parquet(1) })
    await throughProxy(async ({ url }) => (url!.includes('year') ? undefined : 403))
    expect((await withWarnings(() => data.readFile(`${folder}/year=1`))).warnings).toEqual([
      expect.stringContaining(`${folder}/ cannot be listed`),
    ])
  })

  it.each([
    ['HEAD', 403, /HTTP 403 Forbidden .* s3:GetObject/],
    ['HEAD', 503, /HTTP 503 .* try again later/],
    ['GET', refusal('InvalidObjectState'), /InvalidObjectState.* restore it/],
  ])('gives the reason if %s gets %s', async (refused, answer, reason) => {
    vi.stubEnv('AWS_MAX_ATTEMPTS', '1')
    await throughProxy(async ({ method }) => (method === refused ? answer : undefined))
    await expect(data.readFile('s3://lake/sales/part-1.csv')).rejects.toThrow(reason)
  })

  it('resumes a run whose machine is lost, to the model of an unbroken run', release, async () => {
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

  it('lets workers write predictions as parts, which replace only those of an earlier job', release, async () => {
    const model = join(home, 'for-parts')
    await fitInto(model)
    const long = part(0, 1200) + `${lines.join('\n')}\n`
    await Promise.all([s3.put('long.csv', long), s3.put('bad.csv', `${long}1,2\n${lines[0]}\n`), s3.put('new.csv/README.md', 'mine')])
    vi.stubEnv('TUTTI_SCRATCH_ABOVE', '0')
    const predict = (name: string) => tutti('predict', model, `s3://lake/${name}`, '-o', 's3://lake/new.csv/', '--workers', '2')
    expect((await predict('long.csv')).stdout).toContain('2,400 predictions')
    expect((await predict('bad.csv')).stderr).toContain('s3://lake/bad.csv line 2402')
    expect(await s3.keys('new.csv/')).toContain('part-000001.tutti.csv')
    expect((await data.readFile('s3://lake/new.csv/')).rows).toBe(2400)
    await predict('sales-old/part-1.csv')
    expect(await s3.keys('new.csv/')).toEqual(['README.md', '_SUCCESS', 'part-000000.tutti.csv'])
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
  ])('keeps and resumes tutti %s', release, async (command, flags, text) => {
    expect((await tutti(command, ...flags, '--out', `s3://lake/${command}`)).exitCode).toBe(0)
    const { exitCode, stdout, stderr } = await tutti(command, '--resume', `s3://lake/${command}`)
    expect([exitCode, (stdout + stderr).includes(text)], stderr).toEqual([0, true])
  })

  it('checks the right to write before it reads any data', async () => {
    vi.stubEnv('AWS_ACCESS_KEY_ID', 'reader')
    expect((await fitInto('s3://lake/denied')).stderr).toMatch(/^tutti: s3: s3:\/\/lake\/denied cannot be written — AccessDenied.*\n$/)
  })

  it('stops a run after another one has taken over its folder', async () => {
    const running = tutti('run', '--data', file, '--steps', '10000000', '--checkpoint-every-seconds', '0.05', '--out', 's3://lake/taken')
    await vi.waitUntil(async () => (await s3.keys('taken/')).includes('config.json'), { timeout: 60_000 })
    await (await open('taken')).finish()
    expect(await running).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('another run has taken over s3://lake/taken') })
    expect(await s3.keys('taken/')).not.toContain('summary.json')
  })

  const open = (name: string, onWarning = (_: string) => {}) => RemoteFolder.open(`s3://lake/${name}`, { mayExist: true, onWarning })
  const stored = async (name: string) =>
    (await s3.client.getObject({ Bucket: 'lake', Key: `${name}/config.json` })).Body!.transformToString()

  function finishWith(folder: RemoteFolder, content: string): Promise<void> {
    mkdirSync(folder.dir, { recursive: true })
    writeFileSync(join(folder.dir, 'config.json'), content)
    return folder.finish()
  }

  /** Holds back the first upload of a file until `meanwhile` has ended. */
  function pauseAt(name: string, meanwhile: () => Promise<unknown>): Promise<void> {
    const waiting = [meanwhile]
    return throughProxy(async ({ method, url }) => void (method === 'PUT' && url!.includes(name) && (await waiting.pop()?.())))
  }

  it('lets only one of two runs start together', async () => {
    let other: RemoteFolder | undefined
    await pauseAt('writer.json', async () => {
      other = await open('together')
    })
    await expect(open('together')).rejects.toThrow('another run writes to s3://lake/together')
    await finishWith(other!, 'other')
    expect(await s3.keys('together/')).toEqual(['config.json'])
  })

  it.each(['a new', 'an existing'])('keeps the work of the next run, if a run is paused while it writes %s file', async (name) => {
    if (name === 'an existing') await s3.put(`${name}/config.json`, 'first')
    await pauseAt('config.json', async () => finishWith(await open(name), 'new'))
    await expect(finishWith(await open(name), 'old')).rejects.toThrow('another run has taken over')
    expect(await stored(name)).toBe('new')
  })

  it('replaces a late write of the previous run', async () => {
    await pauseAt('config.json', () => s3.put('late/config.json', 'old'))
    await finishWith(await open('late'), 'new')
    expect(await stored('late')).toBe('new')
  })

  it('warns of a store without conditional writes, and uses it', async () => {
    await throughProxy(async ({ headers }) => ('if-none-match' in headers ? 501 : undefined))
    const onWarning = vi.fn()
    await finishWith(await open('plain', onWarning), 'new')
    expect([await stored('plain'), onWarning.mock.calls]).toEqual(['new', [[expect.stringContaining('no conditional writes')]]])
  })

  it('waits for the end of an outage', async () => {
    let failures = 3
    await throughProxy(async ({ url }) => (url!.includes('config.json') && failures-- > 0 ? 503 : undefined))
    await finishWith(await open('outage'), 'new')
    expect(await stored('outage')).toBe('new')
  })

  it('gives the reason why parts are refused, and removes the parts of a killed run', async () => {
    const [large, refusals] = ['x'.repeat(6e6), [refusal('QuotaExceeded')]]
    for (const Key of ['parts/model.onnx', 'parts-2/model.onnx']) await s3.client.createMultipartUpload({ Bucket: 'lake', Key })
    await throughProxy(async ({ url }) => (url!.includes('partNumber') ? refusals.pop() : undefined))
    await expect(finishWith(await open('parts'), large)).rejects.toThrow('cannot be written — QuotaExceeded')
    await finishWith(await open('parts'), large)
    expect((await stored('parts')) === large).toBe(true)
    expect((await s3.client.listMultipartUploads({ Bucket: 'lake' })).Uploads).toMatchObject([{ Key: 'parts-2/model.onnx' }])
  })

  it('names a missing right to delete', async () => {
    await throughProxy(async ({ method }) => (method === 'DELETE' ? refusal('AccessDenied') : undefined))
    await expect(open('kept')).rejects.toThrow(/does not allow deleting — AccessDenied.* s3:DeleteObject/)
  })

  it('names the local folder if the last upload fails', async () => {
    vi.stubEnv('AWS_MAX_ATTEMPTS', '1')
    await throughProxy(async ({ url }) => (url!.includes('model.safetensors') ? 503 : undefined))
    const { exitCode, stdout, stderr } = await fitInto('s3://lake/cut', '--json')
    expect(JSON.parse(stdout).error.code).toBe('STORAGE')
    expect([exitCode, existsSync(join(/the run is in (.*)\n$/.exec(stderr)![1]!, 'model.safetensors'))]).toEqual([1, true])
  })
})
