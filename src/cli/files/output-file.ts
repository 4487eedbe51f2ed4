/** Makes sure that the output file of a command destroys none of its inputs. */
import { copyFileSync, existsSync, readdirSync, realpathSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { ConfigError, TuttiError } from '../../base/errors.ts'
import { isSameFile, isWithin } from '../../base/files/local-path.ts'
import { beforeReplacing, requireWritable } from '../../base/files/replace-file.ts'
import { unusedPath } from '../../base/files/unused-path.ts'
import { isFolder, partFiles } from '../../data/files/part-files.ts'
import { findModelToUse, isPretrained } from '../../engine/records/find-model.ts'
import { runFileNames } from '../../engine/records/run-folder.ts'
import type { Output } from '../terminal/output.ts'

/** The other paths of a command. */
export interface CommandFiles {
  readonly command: string
  /** The files, folders and patterns that it reads. */
  readonly inputs: readonly string[]
  /** The inputs that the user may name as the output too. */
  readonly replaceable: readonly string[]
  /** Whether it writes while it reads, instead of replacing the output at its end. */
  readonly writesInPlace: boolean
  readonly runFolders: readonly string[]
}

const standardInput = 0

/**
 * Refuses an output that the user has also named as an input. If it is a `replaceable` input, or a file within an input, the old content
 * is kept under another name.
 * @throws {ConfigError} if the output is refused, or cannot be written
 */
export function guardOutputFile(target: string, output: Output, files: CommandFiles): Disposable | undefined {
  const { command, inputs, replaceable, writesInPlace, runFolders } = files
  if (command === 'predict' && isFolder(target) && !target.endsWith('/'))
    throw new ConfigError(`out: cannot write ${target} — expected a file, got a folder (for a folder of parts, write ${target}/)`)
  requireWritable(target)
  if (runFolders.flatMap(filesOfRun).includes(resolve(target)))
    throw new ConfigError(`${command}: the run itself writes ${target} — expected another name for --output`)
  const isTarget = (file: string | number): boolean => isSameFile(file, target)
  const isRead = (): boolean =>
    [standardInput, ...inputs, ...inputs.flatMap(filesWithin)].some(isTarget) ||
    inputs.some((input) => isFolder(input) && modelsOf(input).length === 0 && isWithin(target, input))
  if (!existsSync(target) || !isRead()) return undefined
  const named = inputs.filter((input) => !replaceable.includes(input)).flatMap((input) => [input, ...modelsOf(input)])
  if (writesInPlace || named.some(isTarget))
    throw new ConfigError(`${command}: ${target} is the file that is read — expected another one for the output, got the same`)
  return beforeReplacing(target, () => {
    const old = realpathSync(target)
    const ending = /(\.\w+)?(\.(gz|zst|zip))?$/.exec(basename(old))![0]
    const copy = unusedPath(`${old.slice(0, old.length - ending.length)}-original`, ending)
    copyFileSync(old, copy)
    output.note(`${target} was also an input, so the old file is kept as ${copy}`)
  })
}

const filesOfRun = (dir: string): string[] => runFileNames.map((name) => resolve(dir, name))

/** The model that commands read if they get this folder. */
function modelsOf(dir: string): string[] {
  const found = ['model.onnx', 'model.safetensors'].map((name) => join(dir, name)).filter((file) => existsSync(file))
  if (found.length < 2) return found
  return [isPretrained(dir) ? found[1]! : findModelToUse('out', dir)]
}

/** The files of a pretrained model, of a run, or of a table in parts. */
function filesWithin(input: string): readonly string[] {
  if (isFolder(input) && isPretrained(input)) return readdirSync(input).map((name) => join(input, name))
  if (modelsOf(input).length > 0) return filesOfRun(input)
  try {
    return partFiles(input) ?? []
  } catch (error) {
    // The command reports this when it reads the input.
    if (error instanceof TuttiError) return []
    throw error
  }
}
