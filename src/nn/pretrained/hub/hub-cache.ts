import { createHash, randomUUID } from 'node:crypto'
import { copyFile, mkdir, readFile, readlink, rename, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { unwritable } from '../../../data/files/unwritable.ts'
import { isFile } from '../../../base/files/search-path.ts'
import { isCommit } from './names.ts'

type Environment = Readonly<Record<string, string | undefined>>

const homeOf = (environment: Environment): string =>
  environment['HF_HOME'] || join(environment['XDG_CACHE_HOME'] || '~/.cache', 'huggingface')
const expanded = (path: string): string => resolve(path.replace(/^~(?=$|[/\\])/, () => homedir()))

/** The folder in which the Python package huggingface_hub keeps its models. */
export function hubCacheFolder(environment: Environment = process.env): string {
  return expanded(environment['HF_HUB_CACHE'] || environment['HUGGINGFACE_HUB_CACHE'] || join(homeOf(environment), 'hub'))
}

/** The file that `hf auth login` writes. */
export const tokenFile = (): string => expanded(process.env['HF_TOKEN_PATH'] || join(homeOf(process.env), 'token'))

/** Reads a flag from the environment, as huggingface_hub does. */
export const isSwitchedOn = (variable: string): boolean => /^(1|true|yes|on)$/i.test(process.env[variable] ?? '')

/**
 * The files of one model in the cache, in the layout of huggingface_hub. The caller checks all names.
 *
 *     refs/REVISION            the commit of a branch or tag
 *     blobs/CHECKSUM           the content of a file
 *     snapshots/COMMIT/FILE    a link to the blob
 *     .no_exist/COMMIT/FILE    an empty file, if the model has no such file
 *     trees/COMMIT.json        the list of all files, which only Python writes
 *
 * Only tutti uses these:
 *
 *     .not_found/COMMIT/FILE   an empty file, if a mirror did not find the file
 *     .verified/COMMIT/FILE    the size and the times of the file at its last check
 */
export class HubCache {
  private readonly folder: string

  constructor(repository: string) {
    this.folder = join(hubCacheFolder(), `models--${repository.replace('/', '--')}`)
  }

  snapshot(commit: string, file = ''): string {
    return join(this.folder, 'snapshots', commit, file)
  }

  blob(checksum: string): string {
    return join(this.folder, 'blobs', checksum)
  }

  async commitOf(revision: string): Promise<string | undefined> {
    if (isCommit(revision)) return revision
    const commit = (await readFile(join(this.folder, 'refs', revision), 'utf8').catch(() => '')).trim()
    return isCommit(commit) ? commit : undefined
  }

  /** Whether the cache knows that the model has no such file. */
  async isAbsent(commit: string, file: string): Promise<boolean> {
    if (await isFile(join(this.folder, '.no_exist', commit, file))) return true
    try {
      const tree = JSON.parse(await readFile(join(this.folder, 'trees', `${commit}.json`), 'utf8')) as {
        format_version: number
        files: object
      }
      return tree.format_version === 1 && !Object.hasOwn(tree.files, file)
    } catch {
      return false
    }
  }

  async noteCommit(revision: string, commit: string): Promise<void> {
    if (revision !== commit) await note(join(this.folder, 'refs', revision), commit)
  }

  async noteAbsent(commit: string, file: string, isSure: boolean): Promise<void> {
    await note(join(this.folder, isSure ? '.no_exist' : '.not_found', commit, file), '')
  }

  wasNotFound(commit: string, file: string): Promise<boolean> {
    return isFile(join(this.folder, '.not_found', commit, file))
  }

  async noteVerified(commit: string, file: string): Promise<void> {
    await note(join(this.folder, '.verified', commit, file), await stampOf(this.snapshot(commit, file)))
  }

  /** The checksum or else the size that a cached file must have, if either is known. Undefined if it is unchanged since its last check. */
  async contentToVerify(commit: string, file: string): Promise<{ checksum?: string; sizeBytes?: number } | undefined> {
    const path = this.snapshot(commit, file)
    const noted = await readFile(join(this.folder, '.verified', commit, file), 'utf8').catch(() => '')
    if (noted === (await stampOf(path))) return undefined
    const checksum = basename(await readlink(path).catch(() => ''))
    if (/^([0-9a-f]{40}|[0-9a-f]{64})$/.test(checksum) && checksum !== nameWithoutChecksum(commit, file)) return { checksum }
    return noted ? { sizeBytes: Number.parseInt(noted, 10) } : {}
  }

  /** Adds a blob to a snapshot. It is copied if the file system has no symbolic links. */
  async link(commit: string, file: string, blob: string): Promise<void> {
    const path = this.snapshot(commit, file)
    await publish(path, (draft) => symlink(relative(dirname(path), blob), draft).catch(() => copyFile(blob, draft))).catch(
      (error: NodeJS.ErrnoException) => {
        throw unwritable(path, 'written', error, 'HF_HUB_CACHE')
      },
    )
  }
}

/** The name of a blob for which the hub has sent no checksum. */
export const nameWithoutChecksum = (commit: string, file: string): string => createHash('sha256').update(`${commit}/${file}`).digest('hex')

async function stampOf(path: string): Promise<string> {
  const { size, mtimeMs, ctimeMs } = await stat(path)
  return `${size} ${mtimeMs} ${ctimeMs}`
}

// Errors are ignored, because a note only saves a request. So a read-only cache that has all files still works.
async function note(path: string, text: string): Promise<void> {
  await publish(path, (draft) => writeFile(draft, text)).catch(() => undefined)
}

/** Creates a file under another name first, so that other processes never see half of it. */
async function publish(path: string, write: (draft: string) => Promise<void>): Promise<void> {
  const draft = `${path}.${randomUUID()}.tmp`
  await mkdir(dirname(path), { recursive: true })
  try {
    await write(draft)
    await rename(draft, path)
  } finally {
    await rm(draft, { force: true })
  }
}
