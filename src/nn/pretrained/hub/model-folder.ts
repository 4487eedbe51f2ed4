import { readFile, stat } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { faultText } from '../../../base/text/fault-text.ts'
import { isFile } from '../../../base/files/search-path.ts'
import type { ReadContext } from '../../../data/read-context.ts'
import { DataError } from '../../../base/errors.ts'
import type { Origin } from '../../onnx/metadata.ts'
import { openHubModel } from './hub-model.ts'
import { checkFileName, hubPrefix, isRepository, parseHubName } from './names.ts'

const maxLength = 100

/** The files of a pretrained model. All of them come from the same commit. */
export interface ModelFolder {
  readonly origin: Origin
  /** Set by `basicFolder`. */
  readonly isBasic?: true
  /** The local path of a file, which is downloaded on first use. It is undefined if the model has no such file. */
  file(name: string): Promise<string | undefined>
}

/** Options of {@link openModelFolder}. */
export interface FolderOptions extends ReadContext {
  /** Never download missing files (default: false, or true if HF_HUB_OFFLINE=1 or TUTTI_OFFLINE=1). */
  readonly offline?: boolean
}

/**
 * Opens `hf:NAME`, `hf:NAME@REVISION` or a local folder.
 * @throws {ConfigError} if the name is malformed
 * @throws {DataError} if the model does not exist, or cannot be downloaded
 */
export async function openModelFolder(name: string, options: FolderOptions = {}): Promise<ModelFolder> {
  const { origin, file } = name.startsWith(hubPrefix) ? await onHub(name, options) : await onDisk(name)
  // The model works without its card, which Python does not download. So a cache that lacks the card can be used without a network.
  const card = await file('README.md').catch((error: unknown) => {
    if (error instanceof DataError) return undefined
    throw error
  })
  const licence = await readLicence(card)
  return {
    origin: { ...origin, ...(licence !== undefined && { licence }) },
    file: async (wanted) => {
      checkFileName(origin.name, wanted)
      return file(wanted)
    },
  }
}

function onHub(name: string, { signal, onProgress, offline }: FolderOptions): Promise<ModelFolder> {
  return openHubModel(parseHubName(name), { ...(signal && { signal }), ...(onProgress && { onProgress }) }, offline)
}

async function onDisk(name: string): Promise<ModelFolder> {
  const found = await stat(name).catch(() => undefined)
  if (!found?.isDirectory()) {
    const repository = name.replace(/^https:\/\/huggingface\.co\//, '')
    const fix = found
      ? 'pass the folder that contains it'
      : `check the path, or write hf:${isRepository(repository) ? repository : 'OWNER/MODEL'} for a model of the hub`
    throw new DataError(faultText(`model: '${name}' is not a folder`, 'a folder with config.json', found ? 'a file' : 'no such path', fix))
  }
  const folder = resolve(name)
  return {
    origin: { name: basename(folder) },
    file: async (wanted) => ((await isFile(join(folder, wanted))) ? join(folder, wanted) : undefined),
  }
}

/** Reads the licence from the YAML head of a model card (README.md). Returns undefined if there is no card, or if it names no licence. */
async function readLicence(card: string | undefined): Promise<string | undefined> {
  const text = card === undefined ? '' : await readFile(card, 'utf8').catch(() => '')
  const [first, ...lines] = text.trimStart().split(/\r?\n/)
  const end = lines.findIndex((line) => line.trimEnd() === '---')
  if (first?.trimEnd() !== '---' || end < 0) return undefined
  const head = lines.slice(0, end).map((line) => line.slice(0, 1000))
  const ownName = valuesOf(head, 'license_name').join(', ')
  const licence = valuesOf(head, 'license')
    .map((id) => (id === 'other' && ownName !== '' ? ownName : id))
    .join(', ')
  return (licence || ownName).slice(0, maxLength) || undefined
}

/** The values of a top-level key: one value, a list in brackets, or indented lines with or without dashes. */
function valuesOf(head: readonly string[], key: string): string[] {
  const at = head.findIndex((line) => line.startsWith(`${key}:`))
  if (at < 0) return []
  const inline = withoutComment(head[at]!.slice(key.length + 1))
  const below = head.slice(at + 1)
  const next = below.findIndex((line) => /^[^\s#-]/.test(line))
  const lines = [inline, ...(next < 0 ? below : below.slice(0, next)).map(withoutComment)]
  const values = inline.startsWith('[') ? lines.join(' ').split(',') : lines.map((line) => line.replace(/^(- |[>|][+-]?$)/, ''))
  return values.map(plain).filter((value) => value !== '' && value !== 'null')
}

function withoutComment(line: string): string {
  return line.replace(/(^|\s)#.*/, '').trim()
}

/** The licence is printed, and stored in records and pages, so only the characters of ordinary names are kept. */
function plain(value: string): string {
  return value.replaceAll(/[^\p{L}\p{N}.+()/_-]+/gu, ' ').trim()
}
