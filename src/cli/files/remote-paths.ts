/** Replaces the addresses among the arguments of a command with local paths, so that the command itself needs to know only those. */
import type { Command } from 'commander'
import { remoteKind, remoteName } from '../../data/remote/remote-source.ts'
import type { RemoteFolder } from '../../engine/records/remote-folder.ts'
import type { Output } from '../terminal/output.ts'
import { type DeclaredPath, declaredPaths, givenPaths, ofKind, textsOf } from './declared-paths.ts'
import { localPath, withSecretsAside } from '../../workflows/read/local-copies.ts'
import { showLoading } from '../../workflows/read/show-loading.ts'

/** The files that are needed of a remote folder. */
const neededFiles = {
  model: /^(?!checkpoint\/|earlier\/|refit-checkpoint\/|trace\.json)/,
  resumed: /./,
  records: /(^|\/)((config|summary|command|fit|leaderboard|profile)\.json|metrics\.jsonl)$/,
}

async function replacePaths(declared: readonly DeclaredPath[], replace: (path: string) => string | Promise<string>): Promise<void> {
  for (const { get, set } of declared) {
    const paths: string[] = []
    for (const path of textsOf(get())) paths.push(await replace(path))
    if (paths.length > 0) set(Array.isArray(get()) ? paths : paths[0])
  }
}

/** Removes `--query` from the options, because the command gets a file with its result. @throws {ConfigError} unless it suits the tables */
async function takeQuery(command: Command, tables: readonly DeclaredPath[]): Promise<string | undefined> {
  const options = command.opts<{ query?: string }>()
  const { query } = options
  delete options.query
  const addresses = givenPaths(tables).filter((path) => remoteKind(path) !== undefined)
  if (addresses.length > 0 || query !== undefined) {
    const { requireQuery } = await import('../../data/remote/local-copy.ts')
    requireQuery(addresses, query, '--query')
  }
  return query
}

/** Fetches the tables and models that a command reads, except those that it fetches itself. */
export async function fetchInputs(command: Command, output: Output): Promise<void> {
  const declared = declaredPaths(command)
  const kept = declared.filter(({ keepsAddress }) => keepsAddress)
  await replacePaths(kept, (path) => withSecretsAside(path, output))
  const tables = ofKind(declared, 'table').filter(({ keepsAddress }) => !keepsAddress)
  const query = tables.length > 0 ? await takeQuery(command, tables) : undefined
  for (const kind of ['model', 'records'] as const)
    await replacePaths(ofKind(declared, kind), (path) =>
      /^(s3|http)$/.test(remoteKind(path) ?? '') ? localPath(path, { only: neededFiles[kind] }, output) : path,
    )
  const { encoding } = command.opts<{ encoding?: string }>()
  await replacePaths(tables, (path) => localPath(path, { query, encoding }, output))
}

/** If a run folder is on S3, gives the command a local folder instead. Call `finish` when the command has ended. */
export async function openRemoteFolder(command: Command, output: Output): Promise<Pick<RemoteFolder, 'finish' | 'lost'> | undefined> {
  const declared = declaredPaths(command)
  const [written] = ofKind(declared, 'run')
  const [resumed] = ofKind(declared, 'resumed')
  const [out, resume] = [written, resumed].map((folder) => textsOf(folder?.get())[0]?.replace(/\/+$/, ''))
  const address = out ?? resume
  const isOnS3 = (path: string | undefined): path is string => remoteKind(path ?? '') === 's3'
  if (isOnS3(resume) && resume !== address) resumed?.set(await localPath(resume, { only: neededFiles.resumed }, output))
  if (!isOnS3(address)) return undefined
  const { RemoteFolder } = await import('../../engine/records/remote-folder.ts')
  const options = command.opts<{ force?: boolean; resumeOrStart?: boolean }>()
  const goesOn = resume === address || resume === 'auto' || resumed?.get() === true || options.resumeOrStart === true
  const how = { mayExist: goesOn || options.force === true, onWarning: (text: string) => output.fail(`warning: ${text}`) }
  const folder = await showLoading(output, remoteName(address), (onProgress) => RemoteFolder.open(address, { ...how, onProgress }))
  if (out !== undefined) written?.set(folder.dir)
  if (resume === address) resumed?.set(folder.dir)
  output.aliases.set(folder.dir, address)
  const print = output.holdDocument()
  return {
    lost: folder.lost,
    async finish() {
      output.aliases.delete(folder.dir)
      await folder.finish().catch((error: unknown) => {
        print(false)
        throw error
      })
      print(true)
    },
  }
}
