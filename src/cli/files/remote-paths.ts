/** Replaces the addresses among the arguments of a command with local paths, so that the command itself needs to know only those. */
import type { Command } from 'commander'
import { remoteKind, remoteName } from '../../data/remote/remote-source.ts'
import type { RemoteFolder } from '../../engine/records/remote-folder.ts'
import type { Output } from '../terminal/output.ts'
import { localPath, withSecretsAside } from './local-copies.ts'
import { showLoading } from './show-loading.ts'

/** These commands save the address of their table, so they fetch it themselves. */
const saveTheirTable = ['run', 'fit', 'compare']

/** The names of the arguments and options that take tables. */
const tables = ['data', 'file', 'files', 'id|file', 'background']

const withoutCheckpoints = /^(?!checkpoint\/|earlier\/|refit-checkpoint\/|trace\.json)/

/** The arguments that take a model or a run, and the files of its folder that are needed. */
const folders: Readonly<Record<string, RegExp>> = {
  model: withoutCheckpoints,
  from: withoutCheckpoints,
  runs: /(^|\/)((config|summary|command|fit|leaderboard|profile)\.json|metrics\.jsonl)$/,
}

/** One path among the arguments or options of a command. */
interface Slot {
  readonly name: string
  readonly path: string
  set(path: string): void
}

function slotsOf(command: Command): Slot[] {
  const options = command.opts<Record<string, unknown>>()
  const inList = (name: string, list: unknown[], at: number): Slot[] => {
    const path = list[at]
    if (Array.isArray(path)) return path.flatMap((_, each) => inList(name, path, each))
    return typeof path === 'string' ? [{ name, path, set: (local) => void list.splice(at, 1, local) }] : []
  }
  return [
    ...command.registeredArguments.flatMap((argument, at) => inList(argument.name(), command.processedArgs, at)),
    ...['data', 'background'].flatMap((name) => {
      const path = options[name]
      return typeof path === 'string' ? [{ name, path, set: (local: string) => void Object.assign(options, { [name]: local }) }] : []
    }),
  ]
}

const hasOption = (command: Command, flag: string): boolean => command.options.some(({ long }) => long === flag)

/** Fetches the tables and models that a command reads. @returns the addresses that the command fetches itself */
export async function fetchInputs(command: Command, output: Output): Promise<readonly string[]> {
  const options = command.opts<{ query?: string }>()
  const slots = slotsOf(command).filter(({ path }) => remoteKind(path) !== undefined)
  const isTable = ({ name }: Slot) => hasOption(command, '--query') && tables.includes(name)
  const remoteTables = slots.filter(isTable)
  // The library opens the source of a stream, and saves its address.
  if (command.name() === 'stream') return slots.map(({ path }) => path)
  if (saveTheirTable.includes(command.name())) {
    for (const { path, set } of remoteTables) set(withSecretsAside(path, output))
    return remoteTables.map(({ path }) => withSecretsAside(path, output))
  }
  const { query } = options
  delete options.query
  if (remoteTables.length > 0 || query !== undefined) {
    const { requireQuery } = await import('../../data/remote/local-copy.ts')
    const paths = remoteTables.map(({ path }) => path)
    requireQuery(paths, query, '--query')
  }
  for (const { name, path, set } of slots)
    if (Object.hasOwn(folders, name) && /^(s3|http)$/.test(remoteKind(path)!)) set(await localPath(path, { only: folders[name]! }, output))
  for (const { path, set } of remoteTables) set(await localPath(path, { query }, output))
  return []
}

/** If `--out` or `--resume` is on S3, gives the command a local folder instead. Call `finish` when the command has ended. */
export async function openRemoteFolder(command: Command, output: Output): Promise<Pick<RemoteFolder, 'finish'> | undefined> {
  if (!hasOption(command, '--force')) return undefined
  const options = command.opts<{ out?: string; resume?: string | boolean; force?: boolean; resumeOrStart?: boolean }>()
  const [out, resume] = [options.out, options.resume].map((path) => (typeof path === 'string' ? path.replace(/\/+$/, '') : undefined))
  const address = out ?? resume
  const isOnS3 = (path: string | undefined): path is string => remoteKind(path ?? '') === 's3'
  if (isOnS3(resume) && resume !== address) options.resume = await localPath(resume, {}, output)
  if (!isOnS3(address)) return undefined
  const { RemoteFolder } = await import('../../engine/records/remote-folder.ts')
  const goesOn = resume === address || resume === 'auto' || options.resume === true || options.resumeOrStart === true
  const how = { mayExist: goesOn || options.force === true, onWarning: (text: string) => output.fail(`warning: ${text}`) }
  const folder = await showLoading(output, remoteName(address), (onProgress) => RemoteFolder.open(address, { ...how, onProgress }))
  if (out !== undefined) options.out = folder.dir
  if (resume === address) options.resume = folder.dir
  output.aliases.set(folder.dir, address)
  const print = output.holdDocument()
  return {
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
