/** `tutti install gpu` with small wheels, which an index on this machine serves. */
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { basename, dirname, join } from 'node:path'
import { afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest'
import { installRelease } from '../../src/cli/commands/install/install-release.ts'
import { type InstallFlags, runInstall } from '../../src/cli/commands/install/run-install.ts'
import { watchInterrupts } from '../../src/cli/terminal/interrupts.ts'
import { Output } from '../../src/cli/terminal/output.ts'
import { findPlugin } from '../../src/nn/runtime/device/find-plugin.ts'
import { tempFolder } from '../temp-folder.ts'
import { ptxas, tinyRelease } from './tiny-release.ts'

const { release, contents } = tinyRelease()
const [firstWheel, lastWheel] = [...contents.keys()] as [string, string]
const root = tempFolder('install')
let [home, folder, index] = ['', '', '']
let requests: IncomingMessage[] = []
let sendWheel: (response: ServerResponse, bytes: Uint8Array) => void

function answer(request: IncomingMessage, response: ServerResponse): void {
  requests.push(request)
  const name = basename(request.url!)
  const wheel = contents.get(name)
  if (wheel) {
    const from = Number(/\d+/.exec(request.headers.range ?? '0'))
    const range = { 'content-range': `bytes ${from}-${wheel.length - 1}/${wheel.length}` }
    sendWheel(response.writeHead(from > 0 ? 206 : 200, from > 0 ? range : {}), wheel.subarray(from))
    return
  }
  const listed = [...contents.keys()].filter((each) => request.url === `/simple/${each.split('-')[0]!.replaceAll('_', '-')}/`)
  response.end(listed.map((each) => `<a href="../../files/${each}#sha256=0">${each}</a>`).join(''))
}

beforeAll(async () => {
  const server = createServer(answer).listen(0, '127.0.0.1')
  await once(server, 'listening')
  index = `http://127.0.0.1:${(server.address() as AddressInfo).port}/simple`
  return () => void server.close()
})

beforeEach(() => {
  home = mkdtempSync(join(root, 'home-'))
  folder = join(home, '.cache/tutti', release.folder)
  requests = []
  sendWheel = (response, bytes) => response.end(bytes)
  const variables = { HOME: home, VIRTUAL_ENV: home, PIP_INDEX_URL: index, XDG_CACHE_HOME: '', TUTTI_OFFLINE: '', TUTTI_XLA_PLUGIN: '' }
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value)
})
afterEach(() => void vi.unstubAllEnvs())

/** @returns all that the command has printed */
async function install(flags: InstallFlags = { yes: true }, pinned = release): Promise<string> {
  const printed: string[] = []
  const sink = { write: (text: string) => printed.push(text) }
  const output = new Output(sink, sink, false)
  await runInstall(flags, { output, interrupts: () => watchInterrupts(output, () => {}), endWith() {} }, pinned)
  return printed.join('')
}

const inCache = (): string[] => readdirSync(dirname(folder)).map((name) => name.replace(basename(folder), 'FOLDER'))
const downloads = (): IncomingMessage[] => requests.filter(({ url }) => url!.endsWith('.whl'))

describe.runIf(process.platform === 'linux' && process.arch === 'x64')('tutti install gpu', () => {
  it('names the licences, and unpacks only the needed files', async () => {
    expect(await install()).toMatch(/downloads .* from http.*cuda\/eula.*gpu: installed in /s)
    expect(inCache()).toEqual(['FOLDER'])
    expect(readdirSync(folder).sort()).toEqual(['jax_plugins', 'nvidia'])
    expect(execFileSync(join(folder, ptxas), { encoding: 'utf8' })).toBe('assembled\n')
  })

  it('comes before an installation of pip, and after TUTTI_XLA_PLUGIN', async () => {
    expect(() => findPlugin()).toThrow(/not installed.*run tutti install gpu/)
    const ofPip = join(home, 'lib/python3.15/site-packages', release.plugin)
    mkdirSync(dirname(ofPip), { recursive: true })
    writeFileSync(ofPip, '')
    expect(findPlugin()).toBe(ofPip)
    await install()
    expect(findPlugin()).toBe(join(folder, release.plugin))
    expect(findPlugin({ XDG_CACHE_HOME: join(home, 'only-on-the-driver') })).toBe(join(folder, release.plugin))
    expect(findPlugin({ TUTTI_XLA_PLUGIN: ofPip })).toBe(ofPip)
  })

  it('asks nothing and fetches nothing the second time, unless a file is missing', async () => {
    await install()
    requests = []
    expect(await install({})).toContain('already installed')
    expect(requests).toEqual([])
    rmSync(join(folder, ptxas))
    await install()
    expect(existsSync(join(folder, ptxas))).toBe(true)
  })

  it('downloads nothing without consent, or offline', async () => {
    await expect(install({})).rejects.toThrow(/licences are not accepted.*no terminal.*--yes/)
    vi.stubEnv('TUTTI_OFFLINE', '1')
    await expect(install()).rejects.toThrow(/TUTTI_OFFLINE=1.*--from/)
    expect(requests).toEqual([])
  })

  it('refuses a wheel with another hash', async () => {
    sendWheel = (response, bytes) => response.end(bytes.with(50, bytes[50]! ^ 1))
    await expect(install()).rejects.toThrow(/whl could not be fetched.*different content with SHA-256/)
    expect(inCache()).toEqual(['FOLDER.wheels'])
    expect(readdirSync(`${folder}.wheels`)).toEqual([])
  })

  it('continues a cut download', async () => {
    sendWheel = (response, bytes) => {
      if (bytes.length <= 200) response.end(bytes)
      else response.write(bytes.subarray(0, 200), () => response.destroy())
    }
    await install()
    expect(downloads()[1]!.headers.range).toBe('bytes=200-')
    expect(readFileSync(findPlugin(), 'utf8')).toBe('plugin')
  })

  it.each(['download', 'unpack'])('leaves no installation after an interrupt during the %s, and then continues', async (phase) => {
    const stop = new AbortController()
    const work = { signal: stop.signal, onProgress: (now: string) => now === phase && stop.abort() }
    await expect(installRelease(release, folder, new URL(`${index}/`), work)).rejects.toMatchObject({ name: 'AbortError' })
    expect(inCache()).toEqual(['FOLDER.wheels'])
    mkdirSync(`${folder}.part-of-a-killed-process`)
    await install()
    expect(inCache()).toEqual(['FOLDER'])
    expect(downloads().filter(({ headers }) => !headers.range)).toHaveLength(2)
  })

  it('downloads once if it runs twice at the same time', async () => {
    await Promise.all([install(), install()])
    expect(downloads()).toHaveLength(2)
    expect(inCache()).toEqual(['FOLDER'])
  })

  it('checks the disk and the index before it downloads', async () => {
    const withWheel = (change: object) => ({ ...release, wheels: [release.wheels[0]!, { ...release.wheels[1]!, ...change }] })
    await expect(install({ yes: true }, withWheel({ files: { large: 2 ** 52 } }))).rejects.toThrow(/disk is too full.*XDG_CACHE_HOME/)
    await expect(install({ yes: true }, withWheel({ name: 'nvidia_cuda_nvcc-2.0.whl' }))).rejects.toThrow(
      /without this version.*--index-url/,
    )
    await expect(install({ yes: true, indexUrl: '/wheels' })).rejects.toThrow(/--index-url names no package index.*--from/)
    expect(downloads()).toEqual([])
  })

  it('logs in to a mirror, and does not print the password', async () => {
    expect(await install({ yes: true, indexUrl: index.replace('//', '//ann:se%2Fcret@') })).not.toContain('cret')
    expect(new Set(requests.map(({ headers }) => headers.authorization))).toEqual(new Set([`Basic ${btoa('ann:se/cret')}`]))
  })

  it('fills a folder, and installs from it without a network', async () => {
    const wheels = join(home, 'wheels')
    await install({ yes: true, download: wheels })
    expect(existsSync(folder)).toBe(false)
    vi.stubEnv('TUTTI_OFFLINE', '1')
    expect(await install({ from: wheels })).toMatch(/eula.*gpu: installed/s)
    expect(readdirSync(wheels).sort()).toEqual([firstWheel, lastWheel])
  })

  it('names a missing or damaged wheel of a folder', async () => {
    writeFileSync(join(home, firstWheel), contents.get(firstWheel)!)
    await expect(install({ from: home })).rejects.toThrow(/lacks wheels — expected nvidia_cuda_nvcc\S+, .*--download/)
    writeFileSync(join(home, lastWheel), contents.get(lastWheel)!.subarray(0, 100))
    await expect(install({ from: home })).rejects.toThrow(/nvidia_cuda_nvcc\S+ is damaged/)
    expect(inCache()).toEqual([])
  })
})
