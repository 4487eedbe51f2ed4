import { existsSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import type { ReadContext } from '../../data/read-context.ts'
import type { Origin } from '../../nn/onnx/metadata.ts'

/** The files of a pretrained model. */
export interface ModelFolder {
  readonly origin: Origin
  /** The local path of a file, or undefined if the model has no such file. */
  file(name: string): Promise<string | undefined>
}

/** Opens a folder, or a model in the cache of the Hugging Face hub. */
export async function openModelFolder(name: string, _: ReadContext & { readonly offline?: boolean } = {}): Promise<ModelFolder> {
  const at = (dir: string, origin: Origin): ModelFolder => ({
    origin,
    file: async (file) => (existsSync(join(dir, file)) ? join(dir, file) : undefined),
  })
  if (!name.startsWith('hf:')) return at(name, { name: basename(resolve(name)) })
  const cache = join(homedir(), '.cache', 'huggingface', 'hub', `models--${name.slice(3).replace('/', '--')}`)
  const commit = readFileSync(join(cache, 'refs', 'main'), 'utf8')
  return at(join(cache, 'snapshots', commit), { name, commit })
}
