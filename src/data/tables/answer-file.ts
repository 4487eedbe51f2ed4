import { existsSync, realpathSync, statSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { Replacement, writeError } from '../../base/files/replace-file.ts'
import { removeLeftovers } from '../../base/files/leftovers.ts'

/** The file of `--output`. An existing file is replaced only by `finish`. */
export interface AnswerFile extends AsyncDisposable {
  write(content: string | Uint8Array): Promise<void>
  finish(): Promise<void>
}

/**
 * Opens the file for predictions. Pipes and devices such as `/dev/stdout` are written directly, because they cannot be replaced.
 * @throws {ConfigError} {@link StorageError} if the file cannot be written
 */
export async function openAnswerFile(path: string): Promise<AnswerFile> {
  const isThere = existsSync(path)
  if (isThere && !statSync(path).isFile()) return openDevice(path)
  // A symbolic link is kept, and its target is replaced.
  const target = isThere ? realpathSync(path) : path
  // A signal may end the process before the first write, and must leave no temporary file.
  let file: Replacement | undefined
  function opened(): Replacement {
    if (file) return file
    file = new Replacement(target)
    removeLeftovers(target)
    return file
  }
  return {
    write: async (content) => opened().write(typeof content === 'string' ? Buffer.from(content) : content),
    finish: async () => opened().finish(),
    [Symbol.asyncDispose]: async () => file?.[Symbol.dispose](),
  }
}

/** Passes the content to a function instead of a file. */
export const fileInto = (take: (content: Buffer) => unknown): AnswerFile => ({
  write: async (content) => void (await take(Buffer.from(content))),
  finish: () => Promise.resolve(),
  [Symbol.asyncDispose]: () => Promise.resolve(),
})

async function openDevice(path: string): Promise<AnswerFile> {
  const fail = (cause: unknown): never => {
    throw writeError(path, cause)
  }
  const file = await open(path, 'w').catch(fail)
  return {
    write: (text) => file.writeFile(text).catch(fail),
    finish: () => Promise.resolve(),
    [Symbol.asyncDispose]: () => file.close(),
  }
}
