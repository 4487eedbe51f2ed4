import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { type HostChange, HostPool, type Placement } from '../../dist/run/launch/host-pool.js'
import { place } from '../../src/run/launch/host-pool.ts'
import { readHosts } from '../../src/run/launch/host-source.ts'
import { slow } from '../slow.ts'

const [a, b, c] = ['127.0.0.1', '127.0.0.2', '127.0.0.3'] as const
let dir: string

function write(name: string, content: string | Buffer, mode = 0o755): string {
  writeFileSync(join(dir, name), content, { mode })
  return join(dir, name)
}

/** The remote shell stays on this machine. It greets, and first runs the file that has the name of the host. */
function poolOf(spec: ConstructorParameters<typeof HostPool>[0], notes: string[] = []): HostPool {
  const shell = write('shell', `#!/bin/sh\necho Welcome\n[ -f ${dir}/$1 ] && . ${dir}/$1\neval exec "$2"\n`)
  const mpirunArgs = ['--mca', 'plm_rsh_agent', shell, ...(spec.mpirunArgs ?? [])]
  return new HostPool({ fabric: 'mpi', ...spec, mpirunArgs }, (text) => notes.push(text))
}

async function changeOf(pool: HostPool, current: Placement | undefined): Promise<HostChange> {
  let watching: Disposable | undefined
  return await new Promise<HostChange>((resolve) => {
    watching = pool.watch(current!, resolve)
  }).finally(() => watching?.[Symbol.dispose]())
}

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'tutti-pool-'))
  vi.stubEnv('TUTTI_HOSTS_POLL_MS', '30').stubEnv('TUTTI_HOSTS_STABLE_MS', '0')
})
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(dir, { recursive: true })
})

describe('a list of hosts', () => {
  const read = (path: string, ms = 60_000) => readHosts(path, ms, new AbortController().signal)

  it.each([
    'a:2, b',
    'a:2 b:1',
    '\uFEFFa:2\r\n\r\nb # new\r\n',
    'a\nb\na\n',
    'a  slots = 2 max_slots=4\nb\tmax-slots=1\nc\n^c',
    Buffer.from('\uFEFFa:2\r\nb', 'utf16le'),
    '#!/bin/sh\necho noise >&2\necho a:2\necho b\nsleep 600 &',
  ])('is read in form %#', async (content) => {
    expect((await read(write('hosts', content))).map(({ name, slots }) => name + slots)).toEqual(['a2', 'b1'])
  })

  it.each([
    ['a:2\nb:', "got 'b:'"],
    ['a slot=2', "got 'a slot=2'"],
    ['-v', "got '-v'"],
    ['#!/bin/sh\necho a\necho no login >&2\nexit 3', 'exit code 3: no login'],
    ['#!/bin/sh\nyes a', 'more than 1 MiB'],
  ])('is rejected: %j', async (content, message) => {
    await expect(read(write('hosts', content))).rejects.toThrow(message)
  })

  it('is rejected if its program hangs or is not executable', async () => {
    await expect(read(write('hangs', '#!/bin/sh\nsleep 600'), 20)).rejects.toThrow('no list within')
    await expect(read(write('plain', '#!/bin/sh\necho a', 0o644))).rejects.toThrow('chmod +x')
  })
})

it('gives all processes of hybrid the same number of threads', () => {
  const hosts = [
    { name: 'a', slots: 8 },
    { name: 'b', slots: 4 },
  ]
  expect(place(12, hosts, { fabric: 'hybrid' })).toEqual({ workers: 12, hosts: ['a:8', 'b:4'], threadsPerProcess: 4 })
  expect(place(12, hosts, { fabric: 'hybrid', threadsPerProcess: 6 })).toBeUndefined()
})

describe('HostPool', () => {
  it('leaves out a silent host of a hostfile, also for a fixed number of workers', async () => {
    write(b, 'exec sleep 600')
    using pool = poolOf({ workers: 4, minWorkers: 1, mpirunArgs: ['--hostfile', write('hosts', `${a} slots=2\n${b} slots=2`)] })
    const placements = await pool.next({ silentHosts: [b] })
    expect(placements.map(({ hosts }) => hosts)).toEqual([[`${a}:2`], [`${a}:1`]])
    expect(placements[0]?.mpirunArgs).not.toContain('--hostfile')
    expect(await pool.next({ fixedWorkers: 4 })).toMatchObject([{ workers: 4, hosts: [`${a}:4`] }])
  })

  it('waits for a host until a signal, the time limit or its return', async () => {
    const down = write(b, 'echo Connection refused >&2; exit 255')
    using pool = poolOf({ workers: 2, hosts: [a, b] })
    const stop = new AbortController()
    await expect(pool.next({ signal: stop.signal, onWaiting: () => stop.abort() })).rejects.toMatchObject({ code: 'ABORT' })
    vi.stubEnv('TUTTI_HOSTS_WAIT_MS', '1')
    await expect(pool.next()).rejects.toThrow(/too few hosts .* expected 2 slots, got 1/)
    vi.stubEnv('TUTTI_HOSTS_WAIT_MS', '')
    expect(await pool.next({ onWaiting: () => rmSync(down) })).toMatchObject([{ workers: 2 }])
  })

  it('pauses a host from its third failure, unless the run needs it', async () => {
    using pool = poolOf({ workers: 2, minWorkers: 1, hosts: [a, 'localhost'] })
    for (const workers of [2, 2, 1]) expect((await pool.next({ lostHosts: [a] }))[0]?.workers).toBe(workers)
    expect(await pool.next({ needsMore: true })).toMatchObject([{ workers: 2 }])
  })

  it('follows a list, and keeps it while it is empty or damaged', slow, async () => {
    const notes: string[] = []
    using pool = poolOf({ hostsFrom: write('hosts', `${a}\n${b}`) }, notes)
    const change = changeOf(pool, (await pool.next())[0])
    for (const [text, note] of Object.entries({ '': 'lists no host', [`${a}:`]: 'cannot use' })) {
      write('hosts', text)
      await expect.poll(() => notes.join(), { timeout: 30_000 }).toContain(note)
    }
    write('hosts', `${a}\n${b}\n${c}:2`)
    expect(await change).toMatchObject({ kind: 'grown', cause: `host ${c} added` })
    const [grown] = await pool.next()
    write('hosts', `${b}\n${c}:2`)
    expect(await changeOf(pool, grown)).toMatchObject({ kind: 'shrunk', cause: `host ${a} removed` })
  })

  it('grows when a silent host returns', slow, async () => {
    using pool = poolOf({ workers: 2, minWorkers: 1, hosts: [a, b] })
    const placements = await pool.next({ silentHosts: [b] })
    expect(await changeOf(pool, placements[0])).toMatchObject({ kind: 'grown', placements: [{ workers: 2 }] })
  })
})
