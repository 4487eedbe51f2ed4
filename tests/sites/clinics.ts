/** A group whose sites run in the process of the test, so that the test sees what leaves them. Broker, TLS and keys are real. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, vi } from 'vitest'
import { type Group, openGroup } from '../../dist/index.js'
import { formGroup, type LocalGroup } from '../../dist/sites/local-group.js'
import { serveSite } from '../../dist/sites/site/serve-site.js'
import { tempFolder } from '../temp-folder.ts'
import { clinics, columns, patients, writeTable } from './patients.ts'

export const never = new AbortController().signal
export const program = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url))

/** Creates the folders of three clinics with these numbers of patients. */
export function formClinics(root: string, sizes = [400, 300, 200], rules = {}, where?: object): Promise<LocalGroup> {
  const sites = clinics.map((name, at) => {
    const file = writeTable(join(root, `site-${at}`), 'patients.csv', patients(at, sizes[at]))
    return [name, { tables: { patients: { file, columns } }, approve: false, ...rules }] as const
  })
  return formGroup(root, new Map(sites), never, where)
}

/** The content of a JSON file. */
type Content = ReturnType<typeof JSON.parse>

/** A term before it is masked, or any other message. */
type Leaving = Int32Array | Float32Array | Float64Array | { readonly type: string; readonly reason?: string }

/** Changes a JSON file, and returns the means to undo that. */
export function edit(path: string, change: (content: Content) => void): Disposable {
  const before = readFileSync(path, 'utf8')
  const content = JSON.parse(before)
  change(content)
  writeFileSync(path, JSON.stringify(content))
  return { [Symbol.dispose]: () => writeFileSync(path, before) }
}

export class RunningSites {
  readonly local: LocalGroup
  /** By rank: the lines for the owner, and the terms before masking with all other messages. */
  readonly notes: string[][]
  readonly left: Leaving[][]
  /** Sees the notice that an owner is asked. If it answers the question, the site need not wait. */
  onWaiting: (reason: string) => void = () => {}
  readonly #running = new Map<number, { stop: AbortController; ended: Promise<void> }>()

  constructor(local: LocalGroup) {
    this.local = local
    this.notes = local.sites.map(() => [])
    this.left = local.sites.map(() => [])
    for (const rank of local.sites.keys()) this.start(rank)
  }

  start(rank: number, trust = this.local.fingerprint): void {
    const stop = new AbortController()
    const note = (text: string): void => void this.notes[rank].push(text)
    const watch = (leaving: Leaving): void => {
      this.left[rank].push(structuredClone(leaving))
      if ('type' in leaving && leaving.type === 'waiting') this.onWaiting(leaving.reason!)
    }
    const ended = serveSite(this.local.sites[rank].dir, { trust, signal: stop.signal, note, watch })
    this.#running.set(rank, { stop, ended: ended.catch((error: Error) => note(`ended: ${error.message}`)) })
  }

  async stop(rank: number): Promise<void> {
    this.#running.get(rank)?.stop.abort()
    await this.#running.get(rank)?.ended
  }

  /** The types of the messages that have left a site. */
  typesFrom(rank: number): string[] {
    return this.left[rank].map((each) => ('type' in each ? each.type : 'term'))
  }

  /** The lengths of its terms. */
  termsFrom(rank: number): number[] {
    return this.left[rank].flatMap((each) => ('type' in each ? [] : each.length))
  }

  rules(rank: number, change: (rules: Content) => void): Disposable {
    return edit(join(this.local.sites[rank].dir, 'rules.json'), change)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#running.keys()].map((rank) => this.stop(rank)))
  }
}

/** Keeps a coordinator and three clinics running during the tests of a file or a suite. */
export function useClinics(sizes?: number[], rules?: object) {
  const root = tempFolder('clinics')
  const now = { root, notes: [] } as unknown as { root: string; notes: string[]; group: Group; sites: RunningSites }
  beforeAll(async () => {
    const local = await formClinics(root, sizes, rules)
    now.group = await openGroup(local.name, { home: local.home, onNote: (text) => now.notes.push(text) })
    now.sites = new RunningSites(local)
  })
  afterAll(async () => {
    await now.sites[Symbol.asyncDispose]()
    await now.group.close()
  })
  return now
}

/** Keeps three clinics running, and lets the commands of the tests be their coordinator. */
export function useGroupCommands(rules?: object) {
  const now = { root: tempFolder('clinics') } as { root: string; sites: RunningSites }
  beforeAll(async () => {
    now.sites = new RunningSites(await formClinics(now.root, undefined, rules))
    vi.stubEnv('TUTTI_HOME', now.sites.local.home)
  })
  afterAll(async () => {
    await now.sites[Symbol.asyncDispose]()
    vi.unstubAllEnvs()
  })
  return now
}
