/** Tables from a pipe, a web server and PostgreSQL. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { data, DecisionTreeClassifier, OneHotEncoder, LogisticRegression, openGroup, Pipeline } from '../../dist/index.js'
import { tutti } from '../cli/run-command.ts'
import { withWarnings } from '../estimators/with-warnings.ts'
import { formClinics, RunningSites } from '../sites/clinics.ts'
import { startRelay } from '../sites/relay.ts'
import { tempFolder } from '../temp-folder.ts'
import { skipsPostgres, startPostgres } from './programs.ts'

const home = tempFolder('remote-tables')
const scratch = join(home, 'scratch')
mkdirSync(scratch)
Object.assign(process.env, { XDG_CACHE_HOME: join(home, 'cache'), TUTTI_SCRATCH: scratch, NO_PROXY: '127.0.0.1', no_proxy: '127.0.0.1' })
const file = 'examples/customers.csv'
const csv = readFileSync(file)
const model = join(home, 'model')
const logistic = ['--target', 'stays', '--estimator', 'logistic-regression']
const textsIn = (dir: string): string =>
  readdirSync(dir)
    .filter((name) => /\.(json|html)$/.test(name))
    .map((name) => readFileSync(join(dir, name), 'utf8'))
    .join()

beforeAll(async () => void expect((await tutti('fit', file, ...logistic, '--out', model)).exitCode).toBe(0))

describe('standard input', () => {
  const piped = (input: Buffer | string, ...args: string[]) =>
    spawnSync(process.execPath, ['dist/cli/main.js', ...args], { input, encoding: 'utf8' })

  it('gives the model and the predictions of the file, and says how many rows it had', async () => {
    const out = join(home, 'piped')
    expect(piped(csv, 'fit', '--data', '-', ...logistic, '--out', out).stderr).toContain('read 1,200 rows from stdin')
    const { stdout, stderr } = piped(gzipSync(csv), 'predict', out, '-')
    expect([stdout, stderr]).toEqual([(await tutti('predict', model, file)).stdout, 'read 1,200 rows from stdin\n'])
    expect(piped(csv, 'evaluate', out, '-', '--out', join(home, 'piped.html')).stderr).toContain('read 1,200 rows from stdin')
    expect(piped('a,b\na,c\n', 'rules', '--data', '-').stderr).toContain('read 2 baskets from stdin')
    expect(readdirSync(scratch)).toEqual([])
  })

  it('is refused if it is empty', () => {
    expect(piped('', 'data', 'show', '-')).toMatchObject({ status: 2, stderr: expect.stringContaining('standard input is empty') })
  })
})

describe('a web server', () => {
  let listener: RequestListener
  const server = createServer((request, response) => listener(request, response))
  const at = (path: string, login = '') => `http://${login}127.0.0.1:${(server.address() as AddressInfo).port}/${path}`
  beforeAll(() => once(server.listen(0, '127.0.0.1'), 'listening'))
  afterAll(() => void server.close().closeAllConnections())

  it('is asked again, but sends a file with the same ETag only once', async () => {
    const [statuses, now] = [[] as number[], { tag: '"1"', body: csv }]
    listener = ({ headers }, response) => {
      statuses.push(headers['if-none-match'] === now.tag ? 304 : 200)
      response.writeHead(statuses.at(-1)!, { etag: now.tag }).end(statuses.at(-1) === 200 ? now.body : undefined)
    }
    const { hash } = await data.readFile(file)
    for (const _ of [1, 2]) expect((await data.readFile(at('export?format=csv'))).hash).toBe(hash)
    Object.assign(now, { tag: '"2"', body: 'a,b\n1,2\n' })
    expect((await data.readFile(at('export?format=csv'))).rows).toBe(1)
    expect(statuses).toEqual([200, 304, 200])
  })

  it('gets the login and the signature, which no record or error has', async () => {
    listener = ({ headers, url }, response) => {
      const isKnown = headers.authorization === `Basic ${btoa('ann:se#cret')}` && url!.endsWith('X-Amz-Signature=secret&v=2')
      response.writeHead(isKnown ? 200 : 403).end(csv)
    }
    const [out, address] = [join(home, 'signed'), at('my.csv?X-Amz-Signature=secret&v=2', 'ann:se%23cret@')]
    expect((await tutti('fit', address, ...logistic, '--out', out)).exitCode).toBe(0)
    expect(textsIn(out)).toMatch(/127\.0\.0\.1:\d+\/hidden-\w{8}\/my\.csv"/)
    const refused = await tutti('data', 'show', at('my.csv?token=secret', 'ann:secret@'), '--json')
    expect(refused).toMatchObject({ exitCode: 2, stderr: expect.stringMatching(/^tutti: .*my.csv cannot be read .*HTTP 403.*\n$/) })
    expect(textsIn(out) + refused.stdout + refused.stderr).not.toMatch(/cret/)
  })

  it('never gives parts of two versions after a broken connection', async () => {
    let requests = 0
    listener = ({ headers }, response) => {
      if (++requests === 1)
        return void response.writeHead(200, { etag: '"old"' }).write('x,y\n9,9\n', () => setTimeout(() => response.destroy(), 100))
      expect(headers).toMatchObject({ range: 'bytes=8-', 'if-range': '"old"' })
      response.writeHead(200, { etag: '"new"' }).end(csv)
    }
    expect((await data.readFile(at('changing.csv'))).rows).toBe(1200)
  })

  it('keeps the tables of two signed links apart', async () => {
    listener = ({ url, headers }, response) =>
      response.writeHead(headers['if-none-match'] ? 304 : 200, { etag: '"1"' }).end(`x,y\n${'1,2\n'.repeat(Number(url!.at(-1)))}`)
    for (const rows of [1, 2]) expect((await data.readFile(at(`t.csv?key=${rows}`))).rows).toBe(rows)
  })

  it('gets a warning if it cannot show that its file is complete', async () => {
    listener = ({ socket }) => socket.end(`HTTP/1.0 200 OK\r\n\r\n${csv}`)
    expect((await withWarnings(() => data.readFile(at('old.csv')))).warnings).toEqual([expect.stringContaining('the file may be cut')])
    listener = (_, response) => response.write(csv, () => response.end())
    expect((await withWarnings(() => data.readFile(at('chunks.csv')))).warnings).toEqual([])
  })

  it('gets a fix for each fault', async () => {
    listener = (_, response) => response.writeHead(401).end()
    await expect(data.readFile(at('my.csv'))).rejects.toThrow('(add USER:PASSWORD@')
    await expect(data.readFile(at('my.csv', 'ann:wrong@'))).rejects.toThrow('(check the user and the password)')
    await expect(data.readFile(at('my.csv').replace('http', 'https'))).rejects.toThrow('so try http://')
  })

  it.each([
    ['one of several pages', { link: '</p?page=9>; rel="last", </p?page=2>; rel="next"' }, csv],
    ['one of several pages', { 'content-range': '0-1199/5000' }, csv],
    ['a pointer of Git LFS', {}, 'version https://git-lfs.github.com/spec/v1\noid sha256:0\nsize 9\n'],
  ])('is refused if it sends %s: %j', async (got, headers, body) => {
    listener = (_, response) => response.writeHead(200, headers).end(body)
    await expect(data.readFile(at('some.csv'))).rejects.toThrow(`got ${got}`)
  })

  it('may forbid the cache', async () => {
    listener = (_, response) => response.writeHead(200, { etag: '"1"', 'cache-control': 'private, no-store' }).end(csv)
    await data.readFile(at('private.csv'))
    expect(readdirSync(join(home, 'cache'), { recursive: true }).join()).not.toContain('private.csv')
  })

  it('names the charset, unless the user or the bytes know better', async () => {
    let body = Buffer.from('x,y\n1,\xE4\xE0\n', 'latin1')
    listener = (_, response) => response.writeHead(200, { 'content-type': 'text/csv; charset="Windows-1251"' }).end(body)
    expect((await data.readFile(at('words.csv'))).classes).toEqual(['да'])
    expect((await data.readFile(at('words.csv'), { encoding: 'windows-1252' })).classes).toEqual(['äà'])
    for (body of [Buffer.from('x,y\n1,да\n'), gzipSync('x,y\n1,да\n')])
      expect((await data.readFile(at('words.csv'))).classes).toEqual(['да'])
  })

  it('is refused if it sends a page', async () => {
    listener = (_, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('\n<!DOCTYPE html><p>Sign in, please')
    await expect(data.readFile(at('blob/my.csv'))).rejects.toThrow(/got a web page \(use the link to the raw file/)
  })

  it.each([
    ['predict', model, 'TABLE'],
    ['evaluate', model, 'TABLE', '--out', join(home, 'scores.html')],
    ['explain', model, 'TABLE', '--background', 'TABLE'],
    ['stream', 'TABLE', '--out', join(home, 'stream')],
    ['rules', '--data', 'TABLE', '--min-support', '0.2'],
    ['run', '--data', 'TABLE', '--steps', '2', '--out', join(home, 'run')],
    ['compare', '--data', 'TABLE', '--systems', 'solo', '--workers', '1', '--steps', '2', '--out', join(home, 'compared')],
  ])('serves tutti %s', async (...args) => {
    listener = (_, response) => response.end(csv)
    const { exitCode, stderr } = await tutti(...args.map((each) => (each === 'TABLE' ? at('my.csv') : each)))
    expect(exitCode, stderr).toBe(0)
  })

  it('gives rows that workers can train on after the copy is gone', async () => {
    listener = (_, response) => response.end(csv)
    const rows = await data.readFile(at('gone.csv'), { target: 'stays' })
    expect((await new Pipeline(['auto', new LogisticRegression()]).fit(rows, { workers: 2 })).score(rows)).toBeGreaterThan(0.8)
  })
})

it.each([
  [['fit', file, '--query', 'select 1'], /--query applies only to a database/],
  [['predict', model, file, '--query', 'select 1'], /--query applies only to a database/],
  [['fit', 'postgres://ann:secret@127.0.0.1:1/shop'], /there is no query/],
  [['data', 'show', 'postgres://ann:12/secret@127.0.0.1:1/shop', '--query', 'select 1'], /percent-encode/],
])('refuses %j', async (args, line) => {
  const { exitCode, stderr } = await tutti(...args)
  expect([exitCode, stderr.includes('secret')]).toEqual([2, false])
  expect(stderr).toMatch(line)
})

describe.skipIf(skipsPostgres())('PostgreSQL', () => {
  let server: Awaited<ReturnType<typeof startPostgres>>
  const address = (login = 'ann:se%23cret', port = server.port) => `postgresql://${login}@127.0.0.1:${port}/postgres`
  const all = 'select * from customers order by customer; -- all rows'
  beforeAll(async () => {
    server = await startPostgres()
    server.sql('create table customers (customer text, age int, region text, plan text, monthly numeric, calls int, stays text)')
    server.sql('copy customers from stdin (format csv, header)', csv.toString())
  })
  afterAll(() => server.stop())

  it('gives the rows of the file', async () => {
    expect((await data.readFile(address(), { query: all })).hash).toBe((await data.readFile(file)).hash)
    const { stdout, stderr } = await tutti('predict', model, address(), '--query', all)
    expect([stdout, stderr]).toEqual([(await tutti('predict', model, file)).stdout, 'read 1,200 rows from postgres\n'])
  })

  it('gives sites their rows, and their logs no password', async () => {
    const tables = { customers: { file: address(), query: all, columns: ['age', 'stays'] } }
    const local = await formClinics(join(home, 'group'), undefined, { tables })
    await using group = await openGroup(local.name, { home: local.home, onNote() {} })
    await using _ = new RunningSites(local)
    expect((await group.table('customers')).rows).toBe(3 * 1200)
    vi.stubEnv('TUTTI_HOME', local.sites[0].home)
    const { stdout } = await tutti('site', 'show', '--json').finally(vi.unstubAllEnvs)
    expect(stdout).toContain('postgresql://')
    expect(stdout + readFileSync(join(local.sites[0].dir, 'log.jsonl'), 'utf8')).not.toContain('23cret')
  })

  it.each(['sslmode=require', 'ssl=true'])('refuses to work without TLS for %s', async (setting) => {
    await expect(data.readFile(`${address()}?${setting}`, { query: all })).rejects.toThrow(/does not support SSL.*check sslmode/)
  })

  it('reads booleans, money, dates and quoted names', async () => {
    const query = `select n % 2 = 0 as "is ""even""", (1000 * n)::money as price, date '2026-01-01' + n as day, n, n from generate_series(1, 40) n`
    const rows = await data.readFile(address(), { query, target: 'none' })
    const path = join(home, 'same.csv')
    const day = (n: number) => new Date(Date.UTC(2026, 0, 1 + n)).toISOString().slice(0, 10)
    const lines = Array.from({ length: 40 }, (_, at) => at + 1).map((n) => `${n % 2 === 0},${1000 * n},${day(n)},${n},${n}\n`)
    writeFileSync(path, `"is ""even""",price,day,n,n\n${lines.join('')}`)
    const same = await data.readFile(path, { target: 'none' })
    expect([rows.featureNames, rows.hash]).toEqual([same.featureNames, same.hash])
  })

  it.each([
    ['select n "1", 2 * n "2"', ['1', '2']],
    ['select nullif(n % 5, 0) as gaps', ['gaps']],
    ['select nullif(n % 5, 0) as a, nullif(n % 5, 0) as b', ['a', 'b']],
    ["select 'a;' || n % 3 as word", ['word']],
  ])('keeps the header and all rows of %s', async (select, featureNames) => {
    const rows = await data.readFile(address(), { query: `${select} from generate_series(1, 50) n`, target: 'none' })
    expect(rows).toMatchObject({ rows: 50, featureNames })
  })

  const read = (query: string, options: data.CsvOptions = {}, parameters = '') =>
    data.readFile(address() + parameters, { query, target: 'none', dtype: 'float64', ...options })
  const valuesOf = async (...args: Parameters<typeof read>) => [...(await read(...args)).features.values]

  it('guesses neither the notation of numbers nor the meaning of texts', async () => {
    const query = "values (1.125, '3,4', 'NA', '1.1'), (null, '5,6', 'None', '1.10'), (2.5, '7,8', null, '007'); /* end */"
    const { categories, features } = await read(query)
    expect(categories).toEqual([null, ['3,4', '5,6', '7,8'], ['NA', 'None'], ['007', '1.1', '1.10']])
    expect([...features.values]).toEqual([1.125, 0, 0, 1, NaN, 1, 1, 2, 2.5, 2, NaN, 0])
  })

  it('keeps rows that look empty, like the header or like a note', async () => {
    const query = "select * from (values ('a', 'b'), ('NA', '1'), ('NA', '2'), (null, null), ('', null), ('Note: x', null)) as t (a, b)"
    const { classes, target } = await read(query, { target: 'a', unlabelled: 'keep' })
    expect([classes, ...target!.values]).toEqual([['NA', 'Note: x', 'a'], 2, 0, 0, -1, -1, 1])
  })

  it.each(['postgres', 'sql_standard', 'postgres_verbose', 'iso_8601'])('reads times as days with the style %s', async (style) => {
    const query = `values (age(date '2024-03-03', '2024-02-01'), timetz '08:00+02', date 'infinity'), (-interval '1 day 12:00', null, '-infinity'),
      ('1 year', '18:00Z', '1970-01-11'), ('84.375 s', null, 'infinity'), ('0', null, null), (null, null, null)`
    const days = [32, 0.25, NaN, -1.5, NaN, NaN, 365.25, 0.75, 10, 1 / 1024, NaN, NaN, 0, NaN, NaN, NaN, NaN, NaN]
    expect(await valuesOf(query, {}, `?options=-cintervalstyle%3D${style}`)).toEqual(days)
  })

  it('reads intervals as a target', async () => {
    const { target } = await read("values (1, interval '1 year'), (2, '-1 mon 2 days -12:00')", { target: 'last' })
    expect([...target!.values]).toEqual([365.25, -28.5])
  })

  it('names the row of a bad cell', async () => {
    const query = "values (E'two\\nlines', 1::float8), (null, null), ('a', 'Infinity'), ('b', 2)"
    await expect(read(query)).rejects.toThrow(/^postgres: postgresql:[^%]+ row 3: column 1 /)
  })

  it.each([
    ['interval', ['1 mon', '1 year 2 mons 3 days 04:05:06', '2 mons -3 days', '7 days']],
    ['timetz', ['08:00:00+02', '01:00:00+05:30', '23:00:00-08']],
  ])('copies the type %s, and finds its categories in a model that has learned it as text', async (type, texts) => {
    const rows = data.fromRecords(texts.map((text) => ({ column1: text, label: `is ${text}` })))
    const saved = join(home, `${type}.safetensors`)
    const tree = await new Pipeline([new OneHotEncoder(), new DecisionTreeClassifier()]).fit(rows)
    tree.save(saved)
    const query = `values ${texts.map((text) => `(${type} '${text}')`).join()}`
    const { stdout } = await tutti('predict', saved, address(), '--query', query, '--keep-all')
    expect(stdout.match(/^.*,is [^,]+/gm)).toEqual(texts.map((text) => `${text},is ${text}`))
    expect([...tree.predict(await read(query))]).toEqual([...tree.predict(rows)])
  })

  it('uses the time zone of the session', async () => {
    const query = "select timestamptz '1970-01-02', timestamptz '0001-01-01Z', date 'infinity'"
    expect(await valuesOf(query, {}, '?options=-ctimezone%3DAmerica/Chicago')).toEqual([1.25, -719_162, NaN])
    vi.stubEnv('PGTZ', 'Asia/Tokyo')
    expect(await valuesOf(query).finally(vi.unstubAllEnvs)).toEqual([0.625, -719_162, NaN])
  })

  it('gives copied columns their types', async () => {
    const out = join(home, 'copied.json')
    const query =
      "(select 1.10 as price, '12' as code, ' NA' as land, * from customers limit 1) union all select null, null, null, (null::customers).*"
    await tutti('predict', model, address(), '--query', query, '--keep-all', '-o', out)
    expect(JSON.parse(readFileSync(out, 'utf8'))).toMatchObject([
      { price: 1.1, code: '12', land: ' NA' },
      { price: null, code: null },
    ])
  })

  it('gives a stream its texts as classes', async () => {
    const query = "select n % 3 as x, (array['NA', '1.1', '1.10'])[1 + n % 3] as y from generate_series(1, 600) n"
    const { stdout } = await tutti('stream', address(), '--query', query, '--out', join(home, 'texts'))
    expect(stdout).toMatch(/\b1\.1,.*\n.*\b1\.10,.*\n.*\bNA,.*\n$/)
  })

  it('resumes with PGPASSWORD, but not after the rows have changed', async () => {
    const out = join(home, 'resumed')
    expect((await tutti('run', '--data', address(), '--query', all, '--steps', '4', '--out', out)).exitCode).toBe(0)
    expect(textsIn(out)).not.toMatch(/cret/)
    expect((await tutti('run', '--resume', out, '--steps', '8')).stderr).toMatch(/asks for a password \(put the password into PGPASSWORD/)
    vi.stubEnv('PGPASSWORD', 'se#cret')
    expect((await tutti('run', '--resume', out, '--steps', '8')).exitCode).toBe(0)
    server.sql("update customers set age = age + 1 where customer = 'C10000'")
    expect(await tutti('run', '--resume', out, '--steps', '12')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('resume: ') })
    vi.unstubAllEnvs()
  })

  it('continues a stream from its address', async () => {
    const out = join(home, 'continued')
    await tutti('stream', address(), '--query', all, '--rows', '500', '--out', out)
    vi.stubEnv('PGPASSWORD', 'se#cret')
    const { stdout, stderr } = await tutti('stream', '--resume', out)
    vi.unstubAllEnvs()
    expect([stderr.includes('1,200 rows'), stdout.trim().split('\n').length], stderr).toEqual([true, 701])
    expect(textsIn(out) + readFileSync(join(out, 'checkpoint', readdirSync(join(out, 'checkpoint')).at(-1)!), 'latin1')).not.toMatch(/cret/)
  })

  const many = 'from generate_series(1, 200000) n'
  it.each([
    ['select * from nothing', /relation "nothing" does not exist/],
    ['select * from customers where false', /returned no rows/],
    [`select n, 1 / (150000 - n) ${many}`, /division by zero/],
    [`select n, case when n = 150000 then pg_terminate_backend(pg_backend_pid()) end ${many}`, /terminat/],
    ['select 1) as x; drop table customers; select * from (select 1', /multiple commands/],
    ['select * from customers for update', /read-only transaction/],
  ])('gives one line for %s', async (query, reason) => {
    const { exitCode, stderr } = await tutti('fit', address(), '--query', query, '--estimator', 'ridge', '--out', join(home, 'never'))
    expect([exitCode, stderr.split('\n').length]).toEqual([2, 2])
    expect(stderr).toMatch(reason)
    expect(readdirSync(scratch)).toEqual([])
  })

  it('gives one line for a wrong password and for a cut connection', async () => {
    await expect(data.readFile(address('ann:wrong'), { query: all })).rejects.toThrow(/^(?!.*wrong).*password authentication failed/)
    using relay = await startRelay(server.port)
    relay.onBytes = () => relay.bytes > 500_000 && relay.cut()
    await expect(data.readFile(address(undefined, relay.port), { query: `select n, n ${many}` })).rejects.toThrow(
      /^postgres: .* cannot be read/,
    )
  })
})
