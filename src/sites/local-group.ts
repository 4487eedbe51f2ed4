/** A group whose coordinator and sites are all on this machine. It has a real broker, and each site has its own folder and key. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once, setMaxListeners } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { RankFailedError } from '../base/errors.ts'
import { shownText } from '../base/text/fault-text.ts'
import { admitSites } from './coordinator/admit.ts'
import { type CreateOptions, createGroup, groupFingerprint, invite } from './coordinator/group-folder.ts'
import { makePrivateFolder } from './link/private-files.ts'
import { awaitAdmission, setUpSite } from './site/join-group.ts'
import { type GivenRules, writeRules } from './site/rules.ts'
import { siteFolder } from './site/site-folder.ts'

/** The folders of a member. `home` is its `TUTTI_HOME`, and `dir` its folder in that. */
export interface LocalMember {
  readonly name: string
  readonly home: string
  readonly dir: string
}

export interface LocalGroup extends LocalMember {
  readonly fingerprint: string
  readonly sites: readonly LocalMember[]
}

/**
 * Creates a group below `root`, and lets its sites join. They do not run yet.
 * @param sites - The rules of each site, by name
 * @param where - The broker (default: the built-in one, on a free port of the loopback)
 */
export async function formGroup(
  root: string,
  sites: ReadonlyMap<string, GivenRules>,
  signal: AbortSignal,
  where?: CreateOptions,
): Promise<LocalGroup> {
  const [name, home] = ['demo', join(root, 'coordinator')]
  const dir = await createGroup(name, { ...(where ?? { address: `127.0.0.1:${await freePort()}` }), home })
  const invitations = invite(dir, sites.size)
  const quiet = (): void => {}
  const members: LocalMember[] = []
  for (const [at, [siteName, rules]] of [...sites].entries()) {
    const own = join(root, `site-${at}`)
    const site = { name: siteName, home: own, dir: siteFolder(name, own) }
    makePrivateFolder(site.dir)
    writeRules(site.dir, rules)
    await setUpSite(invitations[at]!, { ...site, tables: {}, note: quiet })
    members.push(site)
  }
  // Every site listens to the signal.
  setMaxListeners(0, signal)
  const [group] = await Promise.all([
    admitSites(dir, [...sites.keys()], signal, quiet),
    ...members.map((site) => awaitAdmission(site.dir, signal, quiet)),
  ])
  return { name, home, dir, fingerprint: groupFingerprint(group), sites: members }
}

export async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await once(server.close(), 'close')
  return port
}

/** The processes of the sites. */
export interface SiteProcesses extends Disposable {
  readonly processes: readonly ChildProcess[]
  /** Rejects if one of them ends by itself. */
  readonly failed: Promise<never>
}

/**
 * Each site has its own process group, so that Ctrl-C reaches only the coordinator. It ends when its channel to this process closes.
 * @param program - The path of the command line
 */
export function startSites({ sites, fingerprint }: LocalGroup, program: string): SiteProcesses {
  const processes = sites.map(({ home }) =>
    spawn(process.execPath, [program, 'site', 'run', '--trust', fingerprint], {
      env: { ...process.env, TUTTI_HOME: home, no_proxy: '127.0.0.1' },
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      detached: true,
    }),
  )
  const failed = Promise.race(processes.map((child, at) => endOf(child, sites[at]!.name)))
  failed.catch(() => {})
  const kill = (): void => {
    for (const child of processes) child.kill('SIGKILL')
  }
  return { processes, failed, [Symbol.dispose]: kill }
}

async function endOf(child: ChildProcess, name: string): Promise<never> {
  let last = ''
  child.stderr?.on('data', (bytes: Buffer) => (last = bytes.toString().trim().split('\n').at(-1) ?? ''))
  await once(child, 'close')
  throw new RankFailedError(shownText(`group: the process of ${name} has ended: ${last}`))
}
