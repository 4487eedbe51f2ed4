/** Tables from a web server and from PostgreSQL with TLS. */
import { once } from 'node:events'
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { data } from '../../dist/index.js'
import { withWarnings } from '../estimators/with-warnings.ts'
import { tempFolder } from '../temp-folder.ts'
import { skipsPostgres, startPostgres, tuttiTrusting, writeCertificate } from './programs.ts'

const home = tempFolder('tls')
Object.assign(process.env, { XDG_CACHE_HOME: join(home, 'cache'), NO_PROXY: '127.0.0.1,localhost', no_proxy: '127.0.0.1,localhost' })
afterEach(() => void vi.unstubAllEnvs())

it('reads from HTTPS only if it trusts the certificate', async () => {
  const { cert, key, certFile } = await writeCertificate(home, 'web')
  const server = createServer({ cert, key }, (_, response) => response.end(readFileSync('examples/customers.csv')))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  let connections = 0
  server.on('connection', () => connections++)
  const address = `https://127.0.0.1:${(server.address() as AddressInfo).port}/my.csv`
  await expect(data.readFile(address)).rejects.toThrow(/SELF_SIGNED.*set NODE_EXTRA_CA_CERTS/)
  expect(connections).toBe(1)
  expect((await tuttiTrusting(certFile, 'data', 'show', address)).stdout).toContain('1,200 rows')
  await expect(tuttiTrusting(certFile, 'data', 'show', address.replace('127.0.0.1', 'localhost'))).rejects.toThrow(/ALTNAME_INVALID/)
})

describe.skipIf(skipsPostgres())('PostgreSQL with TLS', () => {
  let server: Awaited<ReturnType<typeof startPostgres>>
  beforeAll(async () => {
    server = await startPostgres({ tls: true })
    server.sql("create role bob login; create role cy login password 'clear'")
  })
  afterAll(() => server.stop())

  /** Whether the server says that the connection is encrypted. */
  async function isEncrypted(settings: string, host = 'ann:se%23cret@127.0.0.1'): Promise<boolean> {
    const address = `postgres://${host}:${server.port}/postgres?${settings.replaceAll('DIR', server.dir)}`
    const query = 'select generate_series(1, 10 + ssl::int) from pg_stat_ssl where pid = pg_backend_pid()'
    return (await data.readFile(address, { query, target: 'none' })).rows === 11
  }

  it.each([
    ['', true],
    ['sslmode=disable', false],
    ['sslmode=allow', false],
    ['sslmode=allow&user=bob&sslcert=DIR/bob.crt&sslkey=DIR/bob.key', true],
    ['user=cy&password=clear', false],
    ['host=DIR&sslmode=require', false],
    ['require_auth=scram-sha-256&target_session_attrs=read-write', true],
    ['require_auth=!password,!none&target_session_attrs=prefer-standby', true],
    ['sslmode=require&channel_binding=require', true],
    ['sslmode=verify-ca&sslrootcert=DIR/server.crt', true],
    ['sslmode=verify-full&sslrootcert=DIR/server.crt', true],
  ])('connects with "%s"', async (settings, expected) => {
    expect(await isEncrypted(settings)).toBe(expected)
  })

  it.each([
    ['sslmode=verify-full', /self-signed certificate .*in sslrootcert/],
    ['sslrootcert=system', /self-signed certificate/],
    ['sslmode=require&sslrootcert=DIR/bob.crt', /self-signed certificate/],
    ['sslmode=require&sslrootcert=system', /expected verify-full/],
    ['sslmode=verify-ca', /a file in sslrootcert/],
    ['sslrootcert=DIR/none.crt', /none.crt.*check the files/],
    ['sslmode=disable&channel_binding=require', /offers no channel binding/],
    ['channel_binding=required', /expected one of disable, prefer, require, got required/],
    ['sslMode=verify-full', /sslMode is not supported .did you mean sslmode/],
    ['gssencmode=require', /gssencmode cannot be used/],
    ['user=cy&password=clear&require_auth=scram-sha-256', /method password, which require_auth forbids/],
    ['host=DIR&require_auth=!none', /method none, which require_auth forbids/],
    ['user=cy&password=clear&sslmode=require', /no pg_hba.conf entry/],
    ['target_session_attrs=standby', /is not standby/],
    ['dbname=other', /database "other" does not exist/],
    ['service=absent', /service cannot be used/],
    ['sslmode=on', /expected one of disable, .*, got on/],
  ])('refuses %s', async (settings, line) => {
    await expect(isEncrypted(settings)).rejects.toThrow(line)
  })

  it.each([
    'ann@/template1?host=DIR&port=PORT',
    'ann:se%23cret@FOLDER:1,127.0.0.1:PORT/template1',
    '?service=shop',
    'ann@127.0.0.1:PORT/postgres?dbname=template1&passfile=HOME/passwords',
  ])('finds the database of %s, without a warning', async (rest) => {
    const values: Record<string, string> = { DIR: server.dir, FOLDER: encodeURIComponent(server.dir), PORT: `${server.port}`, HOME: home }
    const filled = (text: string): string => text.replaceAll(/[A-Z]{3,}/g, (name) => values[name]!)
    writeFileSync(join(home, 'passwords'), '*:*:other:ann:wrong\n*:*:*:ann:se#cret\n*:*:*:*:wrong\n', { mode: 0o600 })
    writeFileSync(join(home, 'services'), filled('[shop]\nhost=DIR\nport=PORT\n# user=bob\nuser=ann\ndbname=template1\n[other]\nuser=cy\n'))
    vi.stubEnv('PGSERVICEFILE', join(home, 'services'))
    const { warnings } = await withWarnings(async () => {
      const { categories } = await data.readFile(`postgres://${filled(rest)}`, { query: 'select current_database()', target: 'none' })
      expect(categories).toEqual([['template1']])
    })
    expect(warnings).toEqual([])
  })

  it('checks the name of the host only for verify-full', async () => {
    const withName = (mode: string) => isEncrypted(`sslmode=${mode}&sslrootcert=DIR/server.crt`, 'ann:se%23cret@localhost')
    expect(await withName('verify-ca')).toBe(true)
    await expect(withName('verify-full')).rejects.toThrow(/does not match.*check the name of the host/)
  })

  it('takes the variables and the files of psql, and logs in with a certificate', async () => {
    await expect(isEncrypted('', 'bob@127.0.0.1')).rejects.toThrow(/in sslcert and sslkey/)
    mkdirSync(join(home, '.postgresql'))
    copyFileSync(join(server.dir, 'server.crt'), join(home, '.postgresql/root.crt'))
    const variables = {
      HOME: home,
      PGSSLMODE: 'verify-full',
      PGSSLCERT: join(server.dir, 'bob.crt'),
      PGSSLKEY: join(server.dir, 'bob.key'),
    }
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value)
    expect(await isEncrypted('', 'bob@127.0.0.1')).toBe(true)
    vi.stubEnv('PGCHANNELBINDING', 'require')
    await expect(isEncrypted('', 'bob@127.0.0.1')).rejects.toThrow(/offers no channel binding/)
  })
})
