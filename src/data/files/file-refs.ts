/**
 * Lets any worker read a data file of the driver under the same path. The bytes come from S3 if the path stands for an object, from the
 * worker's own disk if it has the same file, and otherwise from the driver.
 */
import { createHash } from 'node:crypto'
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { resolve } from 'node:path'
import { errorFromJSON, errorToJSON, ProtocolError } from '../../base/errors.ts'
import { faultAt, openFault } from './file-fault.ts'

/** Names one version of a file. It is plain data without secrets. */
export type FileRef = DiskRef | ObjectRef

interface SizedPath {
  /** The absolute path on the driver. */
  readonly path: string
  readonly sizeBytes: number
}

export interface DiskRef extends SizedPath {
  readonly modifiedMs: number
  /** A hash of the first and the last bytes. */
  readonly ends: string
}

export interface ObjectRef extends SizedPath {
  readonly bucket: string
  readonly key: string
  readonly etag: string | undefined
}

type FileQuestion =
  { readonly about: 'file bytes'; readonly ref: DiskRef; readonly start: number; readonly end: number } | { readonly about: 's3 variables' }

type FileAnswer = { readonly value: unknown } | { readonly error: ReturnType<typeof errorToJSON> }

const endBytes = 2 ** 12
/** The variables that mean the same on every host. Roles, and the paths of files, belong to one host. */
const sharedVariable =
  /^AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|SESSION_TOKEN|PROFILE|(DEFAULT_)?REGION|ENDPOINT_URL(_S3)?|MAX_ATTEMPTS|EC2_METADATA_DISABLED)$/

const inUse = new Map<string, FileRef[]>()
/** The driver answers only about the files that it has described to its workers. */
const offered = { paths: new Set<string>(), hasObjects: false }
let driverLine: ((question: unknown) => unknown) | undefined

/** Describes a file for workers. @throws {DataError} if it cannot be opened */
export function fileRef(path: string): FileRef {
  const ref = refAt(path) ?? withOpen(path, (fd) => diskRef(resolve(path), fd))
  if ('key' in ref) offered.hasObjects = true
  else offered.paths.add(ref.path)
  return ref
}

/** Until the result is disposed, the paths of these files mean these versions in this thread. */
export function useFiles(refs: readonly FileRef[]): Disposable {
  const own = refs.map((ref) => ({ ...ref }))
  for (const ref of own) inUse.set(ref.path, [...(inUse.get(ref.path) ?? []), ref])
  return {
    [Symbol.dispose]() {
      for (const ref of own.splice(0)) {
        const others = inUse.get(ref.path)!.filter((each) => each !== ref)
        if (others.length > 0) inUse.set(ref.path, others)
        else inUse.delete(ref.path)
      }
    },
  }
}

/** The version that {@link useFiles} has set for a path. */
export const refAt = (path: string): FileRef | undefined => (inUse.size === 0 ? undefined : inUse.get(resolve(path))?.at(-1))

/** Whether this host has the file. A copy counts if it has kept the time of modification, which some tools cut to seconds. */
export function isOnThisHost(ref: DiskRef): boolean {
  try {
    const { sizeBytes, modifiedMs, ends } = withOpen(ref.path, (fd) => diskRef(ref.path, fd))
    const hasSameTime = Math.abs(modifiedMs - ref.modifiedMs) < 1 || modifiedMs === 1000 * Math.floor(ref.modifiedMs / 1000)
    return hasSameTime && sizeBytes === ref.sizeBytes && ends === ref.ends
  } catch {
    return false
  }
}

/** Tells a worker thread how to reach {@link answerFileQuestion} on its driver. `ask` may return a promise. */
export function askDriverWith(ask: ((question: unknown) => unknown) | undefined): void {
  driverLine = ask
}

export const bytesFromDriver = (ref: DiskRef, start: number, end: number): Promise<Uint8Array> =>
  askDriver({ about: 'file bytes', ref, start, end }) as Promise<Uint8Array>

/** Gives a worker the driver's settings for S3. They come over its connection, so that no command line or job has them. */
export async function takeS3Variables(): Promise<void> {
  if (!driverLine) return
  const variables = (await askDriver({ about: 's3 variables' })) as NodeJS.ProcessEnv
  // The settings of this host must not be mixed with those that replace them.
  if (variables['AWS_ACCESS_KEY_ID']) for (const name of ['AWS_SESSION_TOKEN', 'AWS_PROFILE']) delete process.env[name]
  if (variables['AWS_ENDPOINT_URL']) delete process.env['AWS_ENDPOINT_URL_S3']
  Object.assign(process.env, variables)
}

/** Lets workers take the driver's settings for S3, so that they can write there. */
export function offerS3Variables(): void {
  offered.hasObjects = true
}

export const s3Variables = (): Record<string, string | undefined> =>
  Object.fromEntries(Object.entries(process.env).filter(([name]) => sharedVariable.test(name)))

async function askDriver(question: FileQuestion): Promise<unknown> {
  const answer = (driverLine ? await driverLine(question) : answerFileQuestion(question)) as FileAnswer
  if ('error' in answer) throw errorFromJSON(answer.error)
  return answer.value
}

export function isFileQuestion(question: unknown): question is FileQuestion {
  return ['file bytes', 's3 variables'].includes((Object(question) as FileQuestion).about)
}

/** Runs on the driver. An error becomes a part of the answer. */
export function answerFileQuestion(question: FileQuestion): FileAnswer {
  if (question.about === 's3 variables') return { value: offered.hasObjects ? s3Variables() : {} }
  try {
    return { value: offeredBytes(question.ref, question.start, question.end) }
  } catch (error) {
    return { error: errorToJSON(error) }
  }
}

function offeredBytes({ path, sizeBytes, modifiedMs, ends }: DiskRef, start: number, end: number): Uint8Array {
  if (!offered.paths.has(path)) throw new ProtocolError(`data: a worker asked for ${path} — expected a file of the table`)
  return withOpen(path, (fd) => {
    const { size, mtimeMs } = fstatSync(fd)
    // A log may get more lines, which the job does not read.
    const isKept = size > sizeBytes || (size === sizeBytes && mtimeMs === modifiedMs)
    if (isKept && hashOfEnds(fd, sizeBytes) === ends) return bytesAt(fd, start, Math.min(end, sizeBytes))
    const mend = 'start again when nothing writes to it'
    throw faultAt({ area: 'data', path }, 'the file has changed', 'the same content during the whole job', 'a newer file', mend)
  })
}

function diskRef(path: string, fd: number): DiskRef {
  const { size, mtimeMs } = fstatSync(fd)
  return { path, sizeBytes: size, modifiedMs: mtimeMs, ends: hashOfEnds(fd, size) }
}

function hashOfEnds(fd: number, sizeBytes: number): string {
  const bytes = Math.min(endBytes, sizeBytes)
  const [first, last] = [bytesAt(fd, 0, bytes), bytesAt(fd, sizeBytes - bytes, sizeBytes)]
  return createHash('sha256').update(first).update(last).digest('hex').slice(0, 16)
}

function bytesAt(fd: number, start: number, end: number): Uint8Array {
  const bytes = new Uint8Array(end - start)
  return bytes.subarray(0, readSync(fd, bytes, { position: start }))
}

function withOpen<Result>(path: string, use: (fd: number) => Result): Result {
  let fd: number | undefined
  try {
    fd = openSync(path, 'r')
    return use(fd)
  } catch (error) {
    throw openFault(path, error)
  } finally {
    if (fd !== undefined) closeSync(fd)
  }
}
