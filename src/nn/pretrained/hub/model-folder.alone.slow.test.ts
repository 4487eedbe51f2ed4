import { createHash } from 'node:crypto'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { inspect } from 'node:util'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { SmallHub } from '../../../../tests/small-hub.ts'
import { unwritable } from '../../../data/files/unwritable.ts'
import type { DataProgress } from '../../../data/read-context.ts'
import { AbortError, TuttiError } from '../../../base/errors.ts'
import { tinyEncoder } from '../../../../tests/pretrained/tiny-encoders.ts'
import { readPretrained } from '../read-pretrained.ts'
import { hubCacheFolder } from './hub-cache.ts'
import { openModelFolder } from './model-folder.ts'

const name = 'hf:owner/model'
const weights = Buffer.from(Uint8Array.from({ length: 200_000 }, (_, i) => (i * 31 + (i >> 8)) & 255))
const sha256 = createHash('sha256').update(weights).digest('hex')
const files = { 'README.md': '---\nlicense: mit\n---\n', 'config.json': '{}', 'pooling/config.json': '[1]', 'model.safetensors': weights }

let hub: SmallHub
let folder = ''
let commit = ''
const cached = (...parts: string[]): string => join(folder, 'models--owner--model', ...parts)

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'tutti-hub-'))
  hub = await SmallHub.start()
  commit = hub.push(files)
  vi.stubEnv('HF_ENDPOINT', hub.url)
  vi.stubEnv('HF_HUB_CACHE', folder)
  for (const variable of ['HF_TOKEN', 'HF_TOKEN_PATH', 'HF_HUB_OFFLINE', 'TRANSFORMERS_OFFLINE', 'TUTTI_OFFLINE']) vi.stubEnv(variable, '')
  vi.stubEnv('HF_HOME', folder)
})
afterEach(async () => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
  await hub.close()
  rmSync(folder, { recursive: true, force: true })
})

function put(path: string, content: string | Buffer): void {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
}

const fetchWeights = async (): Promise<boolean> =>
  readFileSync((await (await openModelFolder(name)).file('model.safetensors'))!).equals(weights)

async function faultOf(work: Promise<unknown>): Promise<string> {
  const error = await work.catch((caught: unknown) => caught)
  expect(error).toBeInstanceOf(TuttiError)
  expect((error as TuttiError).message).not.toMatch(/\p{Cc}/u)
  return (error as TuttiError).message
}

describe.each([false, true])('a model of the hub (mirror: %s)', (isMirror) => {
  beforeEach(() => {
    hub.isMirror = isMirror
  })

  it('is downloaded into the layout of huggingface_hub, and then needs no request', async () => {
    const seen: DataProgress[] = []
    const model = await openModelFolder(name, { onProgress: (progress) => seen.push(progress) })
    expect(model.origin).toEqual({ name, commit, licence: 'mit' })
    expect(await model.file('model.safetensors')).toBe(cached('snapshots', commit, 'model.safetensors'))
    expect(readlinkSync(cached('snapshots', commit, 'model.safetensors'))).toBe(`../../blobs/${sha256}`)
    expect(readFileSync((await model.file('pooling/config.json'))!, 'utf8')).toBe('[1]')
    expect(await model.file('modules.json')).toBeUndefined()
    expect(readFileSync(cached('refs', 'main'), 'utf8')).toBe(commit)
    expect(existsSync(cached('.no_exist', commit, 'modules.json'))).toBe(!isMirror)
    expect(readdirSync(cached('blobs'))).toHaveLength(3)
    expect(seen).toContainEqual({ phase: 'download', name: 'model.safetensors', done: 200_000, total: 200_000, unit: 'bytes' })
    hub.requests.length = 0
    expect(await fetchWeights()).toBe(true)
    expect(await (await openModelFolder(name, { offline: isMirror })).file('modules.json')).toBeUndefined()
    expect(hub.requests).toEqual([])
  })

  it('takes all files from one commit, which a branch or the commit itself selects', async () => {
    const model = await openModelFolder(name)
    const newer = hub.push({ ...files, 'config.json': 'newer' })
    const proposed = hub.push({ 'config.json': 'proposed' }, 'refs/pr/1')
    expect(readFileSync((await model.file('config.json'))!, 'utf8')).toBe('{}')
    expect(readFileSync((await (await openModelFolder(`${name}@${newer}`)).file('config.json'))!, 'utf8')).toBe('newer')
    expect((await openModelFolder(`${name}@refs/pr/1`)).origin).toEqual({ name, commit: proposed })
  })

  it('reports an unknown model or revision, and writes nothing', async () => {
    expect(await faultOf(openModelFolder('hf:owner/other'))).toMatch(/hf:owner\/other was not found .* \(check the name/)
    expect(await faultOf(openModelFolder(`${name}@v2`))).toMatch(isMirror ? /@v2 was not found/ : /has no revision 'v2'/)
    await faultOf(openModelFolder(`${name}@${'a'.repeat(40)}`))
    expect(readdirSync(folder)).toEqual([])
  })

  it('does not note files as missing if the hub has lost their commit', async () => {
    await openModelFolder(name)
    hub.commits.clear()
    await faultOf(fetchWeights())
    expect(existsSync(cached('.no_exist'))).toBe(false)
  })

  it.each([
    ['model.safetensors', Buffer.alloc(weights.length)],
    ['model.safetensors', Buffer.concat([weights, weights])],
    ['config.json', Buffer.from('[]')],
  ])('rejects a damaged %s', async (file, damaged) => {
    const model = await openModelFolder(name)
    hub.intercept = (request, response) => request.method === 'GET' && Boolean(response.end(damaged))
    expect(await faultOf(model.file(file))).toMatch(/could not be downloaded — expected .* checksum \w+, got a damaged file/)
    expect(readdirSync(cached('blobs'))).toHaveLength(1)
  })
})

describe('downloads', () => {
  it('ask again for a file that a mirror did not find', async () => {
    hub.intercept = ({ url = '' }, response) => url.includes('pooling') && Boolean(response.writeHead(404).end())
    expect(await (await openModelFolder(name)).file('pooling/config.json')).toBeUndefined()
    hub.intercept = () => false
    expect(await (await openModelFolder(name)).file('pooling/config.json')).toBeDefined()
  })

  it.each([
    ['model.safetensors', weights.subarray(0, 1000)],
    ['model.safetensors', Buffer.alloc(weights.length)],
    ['config.json', '{'],
  ] as const)('replace a %s that was damaged in the cache', async (file, damaged) => {
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue(undefined)
    const path = (await (await openModelFolder(name)).file(file))!
    writeFileSync(path, damaged)
    utimesSync(path, 1, 1)
    expect(await faultOf((await openModelFolder(name, { offline: true })).file(file))).toContain('has changed in the cache')
    await (await openModelFolder(name)).file(file)
    expect(readFileSync(path).equals(Buffer.from(files[file]))).toBe(true)
    expect(warn.mock.calls[0]?.[0]).toContain('fetched again')
  })

  it('use the token of hf auth login, unless it has expired', async () => {
    put(join(folder, 'token'), 'made-up\n')
    await openModelFolder(name)
    expect(hub.requests[0]?.token).toBe('Bearer made-up')
    hub.intercept = ({ headers }, response) => 'authorization' in headers && Boolean(response.writeHead(401).end())
    expect(await fetchWeights()).toBe(true)
  })

  it('try again as often as a rate limit invites it', async () => {
    hub.intercept = (_, response) => hub.requests.length <= 3 && Boolean(response.writeHead(429, { 'retry-after': '0.01' }).end())
    expect(await fetchWeights()).toBe(true)
  })

  it.each(['HEAD', 'GET'])('do not wait for an hour (%s)', async (limited) => {
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue(undefined)
    const model = await openModelFolder(name)
    const later = limited === 'GET' ? '3600' : new Date(Date.now() + 3_600_000).toUTCString()
    hub.intercept = ({ method }, response) => method === limited && Boolean(response.writeHead(429, { 'retry-after': later }).end())
    expect(await faultOf(model.file('config.json'))).toContain('HTTP 429')
    expect(warn.mock.calls).toEqual([[expect.stringContaining('asks to wait'), 'TuttiWarning']])
  })

  it('resume after the user has stopped them', async () => {
    const stop = new AbortController()
    const onProgress = ({ done }: DataProgress): void => void (done === 50_000 && stop.abort())
    const model = await openModelFolder(name, { signal: stop.signal, onProgress })
    hub.intercept = (request, response) => {
      if (request.method === 'GET') response.writeHead(200, { 'content-length': weights.length }).write(weights.subarray(0, 50_000))
      return request.method === 'GET'
    }
    await expect(model.file('model.safetensors')).rejects.toBeInstanceOf(AbortError)
    hub.intercept = () => false
    expect(await fetchWeights()).toBe(true)
    expect(hub.requests.at(-1)).toMatchObject({ server: 'storage', range: 'bytes=50000-' })
  })

  it('fetch a file once if several callers ask at the same time', async () => {
    expect(await Promise.all([fetchWeights(), fetchWeights(), fetchWeights()])).toEqual([true, true, true])
    expect(hub.requests.filter(({ server }) => server === 'storage')).toHaveLength(1)
  })

  it('take over a lock that another machine no longer renews', async () => {
    put(cached('blobs', `${sha256}.lock`), 'another-machine 1')
    const earlier = new Date(Date.now() - 180_000)
    utimesSync(cached('blobs', `${sha256}.lock`), earlier, earlier)
    expect(await fetchWeights()).toBe(true)
  })

  it('follow a renamed model', async () => {
    hub.intercept = ({ url = '' }, response) =>
      url.startsWith('/old/') && Boolean(response.writeHead(307, { location: url.replace('/old/', '/owner/model/') }).end())
    expect((await openModelFolder('hf:old')).origin).toEqual({ name: 'hf:old', commit, licence: 'mit' })
  })

  it('send the token only to the hub, and never show it', async () => {
    vi.stubEnv('HF_TOKEN', 'made-up')
    hub.intercept = ({ url = '' }, response) =>
      url.startsWith('/moved/') &&
      Boolean(response.writeHead(307, { location: hub.storageUrl + url.replace('/moved/', '/owner/model/') }).end())
    await fetchWeights()
    await openModelFolder('hf:moved')
    expect(new Set(hub.requests.map(({ server, token }) => `${server} ${token}`))).toEqual(
      new Set(['hub Bearer made-up', 'storage undefined']),
    )
    for (const token of ['made-up', 'made-up\nline']) {
      vi.stubEnv('HF_TOKEN', token)
      const shown = inspect(await openModelFolder('hf:owner/other').catch((error: unknown) => error), { depth: 9 })
      expect(shown).toContain('HF_TOKEN')
      expect(shown).not.toContain('made-up')
    }
  })

  it('warn if the hub sends no checksum, and never use its text as a path', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue(undefined)
    hub.intercept = (_, response) => Boolean(response.writeHead(200, { 'x-repo-commit': commit, etag: '"../../outside"' }).end('text'))
    await openModelFolder(name)
    expect(warn.mock.calls[0]?.[0]).toMatch(/README.md of hf:owner\/model is not verified/)
    expect(readdirSync(cached('blobs'))).toEqual([expect.stringMatching(/^[0-9a-f]{64}$/)])
  })
})

describe('without the hub', () => {
  it('a classifier needs only the files that transformers has cached', async () => {
    put(cached('refs', 'main'), commit)
    cpSync(tinyEncoder('distilbert'), cached('snapshots', commit), { recursive: true })
    put(cached('snapshots', commit, 'tokenizer_config.json'), '{}')
    expect((await readPretrained(name, { offline: true })).table.classes).toEqual(['bad', 'good', 'fine'])
  })

  it.each(['HF_HUB_OFFLINE', 'TRANSFORMERS_OFFLINE', 'TUTTI_OFFLINE', 'ECONNREFUSED'])(
    'a partly filled cache gives what it has, and names what it lacks (%s)',
    async (cause) => {
      put(cached('refs', 'main'), commit)
      put(cached('snapshots', commit, 'config.json'), '{}')
      if (cause === 'ECONNREFUSED') await hub.close()
      else vi.stubEnv(cause, '1')
      const model = await openModelFolder(name)
      expect(model.origin).toEqual({ name, commit })
      expect(await model.file('config.json')).toBeDefined()
      expect(await faultOf(model.file('modules.json'))).toMatch(
        new RegExp(`modules.json of ${name} is not in the cache .*${cause}.*pass the folder`),
      )
      put(cached('trees', `${commit}.json`), JSON.stringify({ format_version: 1, files: { 'model.safetensors': {} } }))
      expect(await model.file('modules.json')).toBeUndefined()
      await faultOf(model.file('model.safetensors'))
      expect(await faultOf(openModelFolder('hf:owner/other'))).toMatch(/hf:owner\/other is not in the cache/)
      expect(hub.requests).toEqual([])
    },
  )

  it('a silent hub ends in a timeout', async () => {
    vi.stubEnv('HF_HUB_ETAG_TIMEOUT', '0.05')
    hub.intercept = () => true
    expect(await faultOf(openModelFolder(name))).toMatch(/no response for 50 ms .*check the network/)
  })
})

describe('errors', () => {
  it.each(['hf:', 'hf:a/b/c', 'hf:../b', 'hf:a--b', 'hf:a/b@', 'hf:a/b@../x', 'hf:a/b@x@y', 'hf:a b', 'hf:a/\u001b[2J'])(
    '%j is malformed',
    async (bad) => {
      expect(await faultOf(openModelFolder(bad))).toMatch(/the name is malformed/)
      expect(hub.requests).toEqual([])
    },
  )

  it.each(['../x', 'a/../../x', '/x', 'a\\x', 'C:x', '', 'a\0'])('the file name %j is refused', async (bad) => {
    for (const model of [name, folder]) expect(await faultOf((await openModelFolder(model)).file(bad))).toMatch(/outside its folder/)
  })

  it('a commit from the hub or from the cache must be a commit', async () => {
    put(cached('refs', 'main'), '..')
    hub.intercept = (_, response) => Boolean(response.writeHead(200, { 'x-repo-commit': '../../outside' }).end())
    expect(await faultOf(openModelFolder(name))).toMatch(/sent a wrong commit/)
  })

  it('a gated model says how to get access', async () => {
    hub.intercept = (_, response) => Boolean(response.writeHead(401, { 'x-error-code': 'GatedRepo' }).end())
    expect(await faultOf(openModelFolder(name))).toMatch(/is gated .*accept its terms at .*\/owner\/model, and set HF_TOKEN/)
  })

  it('a malformed endpoint is not repeated', async () => {
    vi.stubEnv('HF_ENDPOINT', hub.url.replace('//', '//user:made-up@'))
    expect(await faultOf(openModelFolder(name))).toMatch(/^model: HF_ENDPOINT is malformed(?!.*made-up)/)
  })

  it('a cache that cannot be written names the variable that moves it', async () => {
    put(cached(), 'a file in place of the folder')
    expect(await faultOf(fetchWeights())).toMatch(/cannot be created — expected a writable folder, got ENOTDIR \(set HF_HUB_CACHE\)/)
    const full = Object.assign(new Error('full'), { code: 'ENOSPC' })
    expect(unwritable('x', 'written', full, 'HF_HUB_CACHE').message).toMatch(/enough disk space.*free some space, or set HF_HUB_CACHE/)
  })

  it('a missing folder suggests the prefix', async () => {
    expect(await faultOf(openModelFolder('owner/model'))).toMatch(/is not a folder .*write hf:owner\/model/)
    put(join(folder, 'config.json'), '{}')
    expect(await faultOf(openModelFolder(join(folder, 'config.json')))).toMatch(/pass the folder that contains it/)
  })
})

it('finds the cache as huggingface_hub does', () => {
  expect(hubCacheFolder({ HF_HUB_CACHE: '/a', HF_HOME: '/b', XDG_CACHE_HOME: '/c' })).toBe('/a')
  expect(hubCacheFolder({ HF_HOME: '/b', XDG_CACHE_HOME: '/c' })).toBe('/b/hub')
  expect(hubCacheFolder({ XDG_CACHE_HOME: '/c' })).toBe('/c/huggingface/hub')
  expect(hubCacheFolder({})).toBe(join(homedir(), '.cache/huggingface/hub'))
})

it.each([
  ['---\r\ntags:\r\n- a\r\nlicense: "apache-2.0" # free\r\n---\r\n', 'apache-2.0'],
  ['---\nlicense: other\nlicense_name: own-terms\n---', 'own-terms'],
  ['---\nlicense:\n- mit\n- cc-by-4.0\ntags:\n- a\n---', 'mit, cc-by-4.0'],
  ["---\nlicense: [mit, 'gpl-3.0']\n---", 'mit, gpl-3.0'],
  ['---\nlicense: >-\n  mit\n---', 'mit'],
  ['---\nlicense: \u001b<b>mit\u202e\n---', 'b mit'],
  ['---\ndata:\n  license: mit\n---\nlicense: mit', undefined],
  ['license: mit', undefined],
])('reads the licence of a local folder from %j', async (card, licence) => {
  put(join(folder, 'README.md'), card)
  const model = await openModelFolder(folder)
  expect(model.origin).toEqual({ name: basename(folder), licence })
  expect([await model.file('README.md'), await model.file('config.json')]).toEqual([join(folder, 'README.md'), undefined])
})
