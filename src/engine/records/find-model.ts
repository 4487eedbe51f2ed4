/** Finds the model that a path names, for `load` and for all commands. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { requireLocalPath } from '../../base/files/local-path.ts'
import { ConfigError, DataError } from '../../base/errors.ts'
import { readText } from '../../base/memory/machine.ts'
import { faultText } from '../../base/text/fault-text.ts'
import { readSummary } from './run-folder.ts'

/** The folder of a run has a `config.json` too, but also one of these files. */
const ofRuns = ['command.json', 'metrics.jsonl', 'summary.json']

/** Whether a name is `hf:NAME`, or a folder with the `config.json` of a pretrained model. */
export function isPretrained(name: string): boolean {
  const has = (file: string): boolean => existsSync(join(name, file))
  const isExported = has('model.onnx') && !has('model.safetensors')
  return name.startsWith('hf:') || (!ofRuns.some(has) && !isExported && namesArchitecture(join(name, 'config.json')))
}

/** A folder with a saved estimator may have a `config.json` of the user's own program. */
function namesArchitecture(config: string): boolean {
  return /"(model_type|architectures?)"/.test(readText(config) ?? '')
}

/**
 * Finds the model file that a path names: the file itself, or the model in a run folder.
 * @param who - The start of error messages
 * @param names - The file names to look for in a folder, in this order
 * @throws {ConfigError} if the path does not exist; {@link DataError} if the folder contains no model
 */
export function findModelFile(who: string, from: string, names: readonly string[] = ['model.onnx']): string {
  requireLocalPath(who, from)
  if (isPretrained(from)) {
    const fix = `save it as one first: tutti import ${from} -o model.onnx`
    throw new ConfigError(faultText(`${who}: ${from} cannot be used`, 'a run folder or an .onnx file', 'a pretrained model', fix))
  }
  if (!existsSync(from)) throw new ConfigError(`${who}: ${from} does not exist — expected a run folder or a model file${hubHint(from)}`)
  if (statSync(from).isFile()) return resolve(from)
  const found = names.map((name) => resolve(from, name)).find((file) => existsSync(file))
  if (found !== undefined) return found
  const expected = 'the folder of a run that has learned a model'
  throw new DataError(`${who}: ${from} holds no ${names.join(' or ')} — expected ${expected} (${adviceFor(from)})`, { path: from })
}

/** Says why a folder has no model, and what to do. */
function adviceFor(dir: string): string {
  const has = (file: string): boolean => existsSync(join(dir, file))
  if (has('model.safetensors'))
    return 'it holds an estimator: tutti fit --save model.onnx writes one as ONNX, except with --embed or --horizon'
  if (has('best.onnx')) return `the run has failed, but its best model is there: use ${join(dir, 'best.onnx')}`
  if (has('results.json')) return 'it holds a comparison, which keeps no models; train the best system with tutti run'
  if (has('fit.json')) return `resume an unfinished fit with tutti fit --resume ${dir}`
  if (readSummary(dir)?.status === 'done') return 'this run saved no model; fit an estimator and call its save, or use tutti fit'
  if (has('command.json')) return `resume an unfinished run with tutti run --resume ${dir}`
  if (has('checkpoint')) return `this run did not finish; start it again with the option resume: '${dir}'`
  if (has('config.json')) return 'this run did not finish; run it again'
  const names = namesIn(dir)
  const run = names?.find((name) => ofRuns.some((file) => has(join(name, file))))
  if (run !== undefined) return `name one of the runs in it, such as ${join(dir, run)}`
  return `${names?.length === 0 ? 'it is empty' : 'it holds no run'}; name the folder of one run, or the model file itself`
}

function namesIn(dir: string): string[] | undefined {
  try {
    return readdirSync(dir)
  } catch {
    return undefined
  }
}

/**
 * Finds the model to predict or explain with. A search also saves its model as ONNX, but only the safetensors file lists the categories and
 * allows exact explanations.
 */
export function findModelToUse(who: string, from: string): string {
  const names = ['model.onnx', 'model.safetensors']
  return findModelFile(who, from, existsSync(join(from, 'leaderboard.json')) ? names.toReversed() : names)
}

/** The end of an error about a name that may be a model of the hub without its prefix. */
export function hubHint(name = ''): string {
  return /^\w[\w.-]*\/\w[\w.-]*$/.test(name) && !/\.(onnx|safetensors)$/.test(name) && !existsSync(dirname(name))
    ? ` (for a model of the hub, write hf:${name})`
    : ''
}
