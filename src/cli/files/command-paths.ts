/** The rules for the paths of all commands. They apply before a command starts any work. */
import type { Command } from 'commander'
import { requireLocalPath } from '../../base/files/local-path.ts'
import { remoteKind } from '../../data/remote/remote-source.ts'
import { isBrokerUrl } from '../../fabric/broker/broker-url.ts'
import { flagOf, type Output } from '../terminal/output.ts'
import { fetchInputs } from './remote-paths.ts'

/** The options that may name a file or folder that is read. The arguments of commands may do so too. */
const readOptions = [
  'data',
  'background',
  'base',
  'certificate',
  'model',
  'embed',
  'config',
  'resume',
  'standby',
  'against',
  'hostsFrom',
  'system',
  'systems',
  'environment',
]
const writtenOptions = ['output', 'save', 'out', 'chart']

const textsOf = (value: unknown): string[] => [value].flat(2).filter((each) => typeof each === 'string')

/** @throws {ConfigError} if an option that takes a path has an address, unless it is a table that can be fetched */
export function requireLocalOptions(options: Readonly<Record<string, unknown>>): void {
  for (const name of [...readOptions, ...writtenOptions])
    for (const path of textsOf(options[name])) if (name !== 'data' || !remoteKind(path)) requireLocalPath(flagOf(name), path)
}

/**
 * Fetches remote inputs, refuses other addresses, and protects the inputs of a command from its output file until the result is disposed.
 * @throws {ConfigError} if a path cannot be used
 */
export async function guardPaths(command: Command, output: Output): Promise<Disposable | undefined> {
  const name = command.name()
  const fetchedLater = await fetchInputs(command, output)
  const options = command.opts<Record<string, unknown>>()
  // The other arguments of exec belong to the script.
  const args = textsOf(name === 'exec' ? command.processedArgs[0] : command.processedArgs)
  for (const path of args) if (!(name === 'stream' && isBrokerUrl(path)) && !fetchedLater.includes(path)) requireLocalPath(name, path)
  requireLocalOptions(options)
  const [target] = textsOf(options['output'] ?? options['save'])
  if (target === undefined || (name === 'export' && !/\.(onnx|safetensors)$/.test(target))) return undefined
  const { guardOutputFile } = await import('./output-file.ts')
  return guardOutputFile(target, output, {
    command: name,
    inputs: [...args, ...readOptions.flatMap((option) => textsOf(options[option]))],
    replaceable: name === 'predict' ? args.slice(1) : [],
    writesInPlace: name === 'stream',
    // --save may name the model of the run folder, because both have the same content.
    runFolders: options['save'] === undefined ? textsOf([options['out'], options['resume']]) : [],
  })
}
