/** Gives workers the model of the driver. A worker on another host fetches its files from the driver, so no folder must be shared. */
import { randomUUID } from 'node:crypto'
import { appendFileSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import { beforeExitNow } from '../../../base/before-exit.ts'
import { scratchFolder } from '../../../data/disk/scratch-file.ts'
import { cutRange } from '../../../data/disk/lazy-tensor.ts'
import { bytesFromDriver, type DiskRef, fileRef, isOnThisHost } from '../../../data/files/file-refs.ts'
import { thisWorker } from '../../../data/splits/this-worker.ts'
import { DriftCheck } from '../../../estimators/trust/drift.ts'
import { type Profile, readProfile } from '../../../estimators/trust/profile.ts'
import { type Opened, openAnswerer } from '../open-answerer.ts'
import { offerEncoders, receiveEncoders, type SentEncoders } from '../../../data/preprocessing/embedding/sent-encoders.ts'
import { fittedEncoders } from '../../../data/preprocessing/embedding/text-embedder.ts'

export interface SentModel {
  readonly id: string
  /** The model, and then its external weights. */
  readonly files: readonly DiskRef[]
  readonly profile: Profile | undefined
  readonly encoders: SentEncoders
}

const messageBytes = 2 ** 23

function temporaryFolder(): Disposable & { readonly path: string } {
  const path = mkdtempSync(join(scratchFolder(), 'tutti-model-'))
  const remove = (): void => {
    cancel()
    rmSync(path, { recursive: true, force: true })
  }
  const cancel = beforeExitNow(remove)
  return { path, [Symbol.dispose]: remove }
}

/** Workers can open the model until the result is disposed. A network is saved anew, because it may be pretrained or shortened. */
export function offerModel(opened: Opened, isLocal: boolean): Disposable & { readonly sent: SentModel } {
  const { kind, model, file, answerer } = opened
  const profile = answerer.checkDrift && readProfile(file!)
  const { inputs } = answerer
  const encoders = offerEncoders(!isLocal && inputs.kind === 'columns' ? fittedEncoders(inputs.like.parts ?? []) : [])
  const sent = (files: string[]): SentModel => ({
    id: randomUUID(),
    files: files.map((path) => fileRef(path) as DiskRef),
    profile,
    encoders,
  })
  if (kind !== 'network') return { sent: sent([file!]), [Symbol.dispose]() {} }
  const folder = temporaryFolder()
  try {
    const path = join(folder.path, `${basename(answerer.name)}.onnx`)
    model.save(path)
    return { ...folder, sent: sent([path, `${path}.data`].filter((each) => existsSync(each))) }
  } catch (error) {
    folder[Symbol.dispose]()
    throw error
  }
}

/** A job may call its workers several times, so they keep the last model. */
let last: { readonly id: string; readonly opened: Opened } | undefined

export async function receiveModel({ id, files, profile, encoders }: SentModel): Promise<Opened> {
  if (last?.id === id) return last.opened
  await forgetModel()
  await receiveEncoders(encoders)
  const opened = await (files.every(isOnThisHost) ? openAnswerer('predict', files[0].path) : openCopy(files))
  if (profile) opened.answerer.checkDrift = () => new DriftCheck(profile)
  last = { id, opened }
  thisWorker.atEnd?.defer(forgetModel)
  return opened
}

async function forgetModel(): Promise<void> {
  const opened = last?.opened
  last = undefined
  await opened?.[Symbol.asyncDispose]()
}

async function openCopy(files: readonly DiskRef[]): Promise<Opened> {
  using folder = temporaryFolder()
  const copyOf = ({ path }: DiskRef): string => join(folder.path, basename(path))
  for (const file of files)
    for (const { start, end } of cutRange({ start: 0, end: file.sizeBytes }, messageBytes))
      appendFileSync(copyOf(file), await bytesFromDriver(file, start, end))
  return await openAnswerer('predict', copyOf(files[0]))
}
