import { existsSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import { faultText } from '../../../base/text/fault-text.ts'
import { objectIn } from '../../../base/files/object-in.ts'
import { isFile } from '../../../base/files/search-path.ts'
import { unwritable } from '../../../data/files/unwritable.ts'
import type { ReadContext } from '../../../data/read-context.ts'
import { DataError } from '../../../base/errors.ts'
import { HubCache, isSwitchedOn, nameWithoutChecksum } from './hub-cache.ts'
import { damageOf, HubClient, HubUnavailable } from './hub-client.ts'
import type { ModelFolder } from './model-folder.ts'
import { type HubName, hubPrefix } from './names.ts'
import { warn } from '../../../base/warn.ts'

/** A model also loads if these files cannot be fetched, because Python does not always cache them. */
const optionalFiles =
  /^((adapter|generation|sentence_bert|tokenizer)_config|config_sentence_transformers|added_tokens|special_tokens_map|\w+_Normalize\/config)\.json$/
/** Most models have these optional files, so the user is warned about them even in offline mode. */
const usualFiles = ['tokenizer_config.json', 'config_sentence_transformers.json']
/** A file is also optional if the cache has its substitute. */
const substitutes = new Map([
  ['tokenizer.json', 'vocab.txt'],
  ['model.safetensors', 'model.safetensors.index.json'],
])

/** Opens a model of the hub. The hub is only asked for what the cache does not know, so a cached branch stays at its commit. */
export async function openHubModel({ repository, revision }: HubName, context: ReadContext, offline?: boolean): Promise<ModelFolder> {
  const cache = new HubCache(repository)
  const offlineBy = offlineSwitch(offline)
  let unavailable = offlineBy && new HubUnavailable(`no download because of ${offlineBy}`)

  async function ask<R>(what: string, otherFix: string, request: (hub: HubClient) => Promise<R>): Promise<R> {
    try {
      // One failure is remembered, so that the user does not wait for a timeout per file.
      if (unavailable) throw unavailable
      return await request(new HubClient(repository, context))
    } catch (error) {
      if (!(error instanceof HubUnavailable)) throw error
      unavailable = error
      const fix = `${offlineBy ? `run once without ${offlineBy}` : 'check the network'}, or ${otherFix}`
      throw new DataError(faultText(`model: ${what}`, 'a download from the hub', error.message, fix))
    }
  }

  const cached = await cache.commitOf(revision)
  const fullName = `hf:${repository}${revision === 'main' ? '' : `@${revision}`}`
  const isCached = cached !== undefined && existsSync(cache.snapshot(cached))
  const commit = isCached
    ? cached
    : await ask(`${fullName} is not in the cache`, 'pass a folder with the model', (hub) => findCommit(hub, revision))
  if (!isCached) await cache.noteCommit(revision, commit)
  let hubHasCommit = !isCached

  async function fetchFile(hub: HubClient, name: string): Promise<string | undefined> {
    const facts = await hub.describe(commit, name)
    if (!facts.exists) {
      // A mirror gives the same response for a missing file as for a missing model, and only the first may be noted.
      if (facts.commit !== commit && !hubHasCommit) await findCommit(hub, commit)
      hubHasCommit = true
      await cache.noteAbsent(commit, name, facts.isSurelyAbsent === true)
      return undefined
    }
    const blob = cache.blob(facts.checksum ?? nameWithoutChecksum(commit, name))
    if ((await isFile(blob)) && (await damageOf(blob, name, facts, context)))
      await rm(blob, { force: true }).catch((error: NodeJS.ErrnoException) => {
        throw unwritable(blob, 'written', error, 'HF_HUB_CACHE')
      })
    await hub.download(commit, name, facts, blob)
    await cache.link(commit, name, blob)
    await cache.noteVerified(commit, name)
    return cache.snapshot(commit, name)
  }

  const useFolder = `pass the folder ${cache.snapshot(commit)} to use only its files`

  async function cachedFile(name: string): Promise<string | undefined> {
    const path = cache.snapshot(commit, name)
    const expected = await cache.contentToVerify(commit, name)
    if (expected === undefined) return path
    const damage = await damageOf(path, name, expected, context).catch((error: NodeJS.ErrnoException) => {
      if (error.syscall === undefined) throw error
      throw new DataError(faultText(`model: cannot read ${path}`, 'a file', error.code, 'check its permissions'), { path }, error)
    })
    if (damage === undefined) return cache.noteVerified(commit, name).then(() => path)
    const what = `${name} of ${fullName} has changed in the cache`
    // The user may have edited the settings on purpose.
    const isEdited = name.endsWith('.json') && objectIn(await readFile(path, 'utf8')) !== undefined
    const found = isEdited ? path : await ask(what, useFolder, (hub) => fetchFile(hub, name))
    warn(`model: ${what}${isEdited ? ` (delete ${path} to get the original)` : ', so it was fetched again'}`)
    return found
  }

  async function file(name: string): Promise<string | undefined> {
    if (await isFile(cache.snapshot(commit, name))) return cachedFile(name)
    if (await cache.isAbsent(commit, name)) return undefined
    try {
      return await ask(`${name} of ${fullName} is not in the cache`, useFolder, (hub) => fetchFile(hub, name))
    } catch (error) {
      const isUnanswered = error instanceof DataError && (unavailable || 'status' in error.details)
      if (!isUnanswered) throw error
      if (await cache.wasNotFound(commit, name)) return undefined
      const hasSubstitute = await isFile(cache.snapshot(commit, substitutes.get(name) ?? name))
      // Without the hub, a file that was never downloaded cannot be told from one that does not exist. A guess could change the predictions.
      if (!hasSubstitute && !optionalFiles.test(name)) throw error
      if (!offlineBy || usualFiles.includes(name))
        warn(`model: ${fullName} is read without ${name}, which is not in the cache and cannot be fetched`)
      return undefined
    }
  }

  return { origin: { name: `${hubPrefix}${repository}`, commit }, file }
}

/** Every response of the hub names the commit. Mirrors name it only for files that exist, so two common files are tried. */
async function findCommit(hub: HubClient, revision: string): Promise<string> {
  const commit = (await hub.describe(revision, 'config.json')).commit ?? (await hub.describe(revision, 'README.md')).commit
  if (commit === undefined) throw hub.refusal(revision, 404, null)
  return commit
}

/** The name of the setting that forbids downloads, if there is one. */
function offlineSwitch(offline: boolean | undefined): string | undefined {
  if (offline) return 'the option offline'
  const variable = ['HF_HUB_OFFLINE', 'TRANSFORMERS_OFFLINE'].find(isSwitchedOn)
  if (variable) return variable
  return offline === undefined && process.env['TUTTI_OFFLINE'] === '1' ? 'TUTTI_OFFLINE' : undefined
}
