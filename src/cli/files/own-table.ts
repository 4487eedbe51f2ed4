import { basename } from 'node:path'
import { ownDefaults } from '../../workloads/own-defaults.ts'
import type { OwnWorkload } from '../../workloads/workload.ts'
import type { TrainSpec } from '../../run/options/spec.ts'
import type { Dataset } from '../../data/dataset.ts'
import { sourceName } from '../../data/files/part-files.ts'
import { ConfigError } from '../../errors.ts'
import { showLoading } from './data-progress.ts'
import { checkEarly, type RoomCheck } from './early-check.ts'
import type { Output } from '../terminal/output.ts'
import type { ReadingSettings, RunSettings } from '../options/run-options.ts'
import { withTableFlagsIn } from '../options/table-flags.ts'

const usualUnits = ownDefaults.units

/** What learns a table when no model is named. */
const usualModel = `mlp:${usualUnits}`

/** Name of what `--data` and `--model` say, for records: `mlp-64-32/adult`. */
export function nameOfOwn({ data = '', model = usualModel }: RunSettings): string {
  const words = (text: string): string => text.replaceAll(/[^\p{L}\p{N}.]+/gu, '-').replaceAll(/^-+|-+$/g, '')
  return `${words(basename(model).replace(/\.[mc]?[jt]s$/, ''))}/${words(nameOfData(data))}`
}

/** The name of a file without its endings. For a pattern such as `sales/*.csv`, the name of its folder. */
export function nameOfData(path: string): string {
  return sourceName(path).replace(/(\.[a-z]+)+$/i, '')
}

/** Smaller files are read so quickly that no early check is needed. */
const quickBytes = 2 ** 23

/** Reads a file of the user's. Rows without a target are left out; {@link assumptions} says how many. */
export async function readOwn(
  path: string,
  settings: Pick<RunSettings, 'target' | 'rows'> & ReadingSettings & { readonly task?: 'classes' | 'values' | undefined },
  output: Output,
  check?: RoomCheck,
): Promise<Dataset> {
  const { findReader, readFile } = await import('../../data/readers/read-file.ts')
  const { target, rows, task, ignore, numeric, categorical, missingValues, decimal, dtype, dates } = settings
  const options = {
    ...(target === undefined ? {} : { label: target }),
    ...(rows === undefined ? {} : { rows }),
    ...(task === undefined ? {} : { task: task === 'values' ? ('regression' as const) : ('classification' as const) }),
    ...(ignore && { ignore: ignore.flat() }),
    ...(numeric && { numeric: numeric.flat() }),
    ...(categorical && { categorical: categorical.flat() }),
    ...(missingValues && { missingValues: ['', ...missingValues.flat()] }),
    ...(decimal && { decimal }),
    ...(dtype && { dtype }),
    ...(dates && { dates }),
    ...('unlabelled' in (await findReader(path)).options ? { unlabelled: 'drop' as const } : {}),
  }
  const { estimateRows, sourceBytes } = await import('../../data/readers/estimate-rows.ts')
  const countRows = async () => (sourceBytes(path) > quickBytes ? Math.min(rows ?? Infinity, (await estimateRows(path, options)) ?? 0) : 0)
  if (check) await checkEarly(countRows, (first) => readFile(path, { ...options, rows: first }), check)
  return showLoading(output, basename(path), (onProgress) => readFile(path, options, { onProgress })).catch((error: unknown) => {
    throw withTableFlagsIn(error)
  })
}

/**
 * Reads the file that `--data` names, and says what was assumed and what is left out.
 * @throws {ConfigError} for a model or a target that there is not; {@link DataError} for what cannot be read
 */
export async function loadOwn(
  settings: RunSettings,
  output: Output,
  checkOf: (workload: OwnWorkload) => RoomCheck,
): Promise<{ readonly workload: OwnWorkload; readonly data: Dataset }> {
  const { data: path = '', seed = 1 } = settings
  const model = await modelOf(settings.model ?? usualModel)
  const { ownTable } = await import('../../workloads/own-table.ts')
  const { idColumns } = await import('../../preprocessing/automatic.ts')
  const { tableOf } = await import('../../preprocessing/table.ts')
  const { assumptions, leftOut, numbersAsClasses } = await import('./column-facts.ts')
  const how = { id: nameOfOwn(settings), model, seed }
  const read = await readOwn(path, settings, output, (sample, factor) => {
    const { workload, data } = ownTable(sample, how)
    return checkOf(workload)(data, factor)
  })
  const own = ownTable(read, how)
  const ids = own.workload.recipe.prepare === undefined ? [] : idColumns(tableOf(own.data))
  for (const text of [...assumptions(read), ...numbersAsClasses(read, settings.task)]) output.note(text)
  const omitted = leftOut(ids, read)
  if (omitted !== undefined) output.note(omitted)
  return own
}

/** `mlp:64,32`, or what a file exports. */
async function modelOf(text: string): Promise<TrainSpec['model']> {
  const { mlp } = await import('../../nn/models/mlp.ts')
  const hidden = /^mlp(?::(\d+(?:,\d+)*))?$/.exec(text)
  if (hidden) {
    const units = (hidden[1] ?? usualUnits).split(',').map(Number)
    return (columns, outputs) => mlp([columns, ...units, outputs])
  }
  if (!/\.[mc]?[jt]s$/.test(text))
    throw new ConfigError(
      `--model: there is no model ${text} — expected mlp:${usualUnits} (hidden units), or a file of yours such as ./my-model.ts`,
    )
  const { importUserModule } = await import('../../user-code/user-module.ts')
  const exported = await importUserModule(text)
  const { Model } = await import('../../nn/model.ts')
  const { TrainedModel } = await import('../../inference/trained-model.ts')
  const isModel = (value: unknown): value is TrainSpec['model'] =>
    value instanceof Model || value instanceof TrainedModel || typeof value === 'function'
  const found = [exported['default'], ...Object.values(exported)].find(isModel)
  if (found !== undefined) return found
  const got = Object.keys(exported).join(', ') || 'no exports'
  throw new ConfigError(
    `--model: ${text} exports no model — expected a default export: a model, or (columns, outputs) => nn.mlp([columns, 64, outputs]), got ${got}`,
  )
}
