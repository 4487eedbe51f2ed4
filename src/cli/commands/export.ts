import { extname, resolve } from 'node:path'
import { Option } from 'commander'
import { ConfigError, DataError } from '../../base/errors.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { TensorNaming } from '../../nn/tensor-names.ts'
import type { FolderExport } from '../../nn/pretrained/export/export-folder.ts'
import { stateDictWarnings } from '../../nn/state-dict.ts'
import { warn } from '../../base/warn.ts'
import { showLoading } from '../../workflows/read/show-loading.ts'
import type { Output } from '../terminal/output.ts'
import type { AddCommand } from '../terminal/context.ts'
import { listed, shownText } from '../../base/text/fault-text.ts'
import { formatBytes, formatCount } from '../../base/text/format.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { pathArgument, pathOption } from '../files/declared-paths.ts'
import { findModelFile, isPretrained } from '../../engine/records/find-model.ts'
import { openPretrained } from '../../workflows/read/pretrained-model.ts'

interface ExportOptions {
  readonly output: string
  readonly names: TensorNaming
  readonly adapter?: boolean
  readonly base?: string
}

const formats = ['.onnx', '.safetensors'] as const
type Format = (typeof formats)[number]

/** `tutti export` saves a trained network as ONNX (the inference model), as safetensors (only the parameters), or as a folder for Python. */
export const addExport: AddCommand = (program, { output }) => {
  program
    .command('export')
    .summary('save a network for ONNX, PyTorch or transformers')
    .description(
      'Saves the network of a finished run or of an .onnx file. The extension of --output selects the format: .onnx (standard operators of ' +
        'opset 17, any batch size, for any ONNX runtime) or .safetensors (parameters by name, readable by PyTorch). ' +
        'For a fine-tuned model, a folder gets the files of transformers, sentence-transformers or peft.',
    )
    .addArgument(
      pathArgument(
        'model',
        '<from>',
        'a run folder, such as runs/2026-01-31-lenet-5, an .onnx file, or a pretrained model: hf:NAME or its folder',
      ),
    )
    .addOption(
      pathOption(
        { kind: 'output', fileEndings: ['.onnx', '.safetensors'] },
        '-o, --output <file>',
        'file to write: .onnx or .safetensors, or a new folder',
      ).makeOptionMandatory(),
    )
    .option('--adapter', 'for a folder: write only the adapters and the head, for peft (default: merge them into the weights)')
    .addOption(pathOption('input', '--base <model>', 'for a folder: the pretrained model that was fine-tuned, unless it came from the hub'))
    .addOption(
      new Option('--names <naming>', "tensor names in safetensors: those of tutti, or those of PyTorch's modules")
        .choices(['tutti', 'hugging-face'])
        .default('tutti'),
    )
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExamples:\n  tutti export runs/my-run -o lenet5.onnx\n  tutti export lenet5.onnx -o lenet5.safetensors --names hugging-face\n' +
        '  tutti export runs/reviews -o my-model/\n  tutti export runs/reviews -o my-adapter/ --adapter',
    )
    .action(async (from: string, { output: target, names, adapter, base }: ExportOptions) => {
      const format = requireFormat(target)
      if (format !== 'folder' && (adapter ?? base) !== undefined)
        throw new ConfigError(
          `export: --${adapter ? 'adapter' : 'base'} is for a folder — expected a name such as my-model/, got ${target}`,
        )
      const isFile = !isPretrained(from)
      const source = isFile ? findModelFile('export', from) : from
      if (format !== '.safetensors' && names !== 'tutti')
        throw new ConfigError(`export: --names is for .safetensors — expected no --names beside an .onnx file or a folder, got ${names}`)
      const trained = isFile ? await openNetwork(source) : await openPretrained(from, {}, output)
      if (format === 'folder') return await toFolder(trained, source, target, { adapter, base: isFile ? base : from }, output)
      const isForModule = names === 'hugging-face' && trained.model.stateDict?.tensors !== undefined
      const { bytes, parameters } = await convert(isForModule ? trained.merge() : trained, target, format, names)
      if (isForModule || (names === 'hugging-face' && !trained.origin)) for (const text of stateDictWarnings(trained.model)) warn(text)
      if (names === 'hugging-face' && trained.origin && !isForModule)
        output.note('the layers keep the names that they have in tutti, so transformers cannot load this file (name a folder instead)')
      if (format === '.safetensors' && trained.model.stateDict?.tensors) noteForModule(trained, names, output)
      const result = { source, file: resolve(target), bytes, parameters }
      output.result(result, () => `${target}: ${formatCount(parameters)} parameters, ${formatBytes(bytes)}`)
    })
}

function noteForModule({ classes }: TrainedModel, names: TensorNaming, output: Output): void {
  if (names === 'tutti') output.note("for PyTorch's load_state_dict, add --names hugging-face")
  if (classes?.some((name, at) => name !== String(at)))
    output.note(shownText(`the outputs, counted from 0, are the classes ${listed(classes)}`))
}

/** The library's error for an estimator names one of its calls, which does not help here. */
async function openNetwork(source: string): Promise<TrainedModel> {
  const { loadModel } = await import('../../nn/inference/trained-model.ts')
  try {
    return loadModel(source)
  } catch (error) {
    if (!(await import('../../nn/inference/is-estimator.ts')).containsEstimator(source)) throw error
    throw new DataError(`export: ${source} contains an estimator — expected a network (tutti fit --save writes an estimator as ONNX)`)
  }
}

async function toFolder(trained: TrainedModel, source: string, dir: string, options: FolderExport, output: Output): Promise<void> {
  const { exportFolder } = await import('../../nn/pretrained/export/export-folder.ts')
  const written = await showLoading(output, 'export', (onProgress) => exportFolder(trained, dir, { ...options, onProgress }))
  const { parameters, bytes, library, python } = written
  const head = `${dir}: ${formatCount(parameters)} parameters, ${formatBytes(bytes)}, for ${library}`
  output.result({ source, file: resolve(dir), ...written }, () => [head, '', ...python].join('\n'))
}

function requireFormat(target: string): Format | 'folder' {
  const ending = extname(target)
  if (ending === '' || /[/\\]$/.test(target)) return 'folder'
  const format = formats.find((known) => known === ending)
  if (format === undefined)
    throw new ConfigError(
      `export: no such format — expected a file ending in ${formats.join(' or ')}, or a folder that ends in /, got ${target}`,
    )
  return format
}

/** Writes `target`, and returns its size. */
async function convert({ model, values, table }: TrainedModel, target: string, format: Format, names: TensorNaming) {
  const { saveOnnx } = await import('../../nn/inference/save-onnx.ts')
  const parameters = Object.values(values).reduce((sum, array) => sum + array.length, 0)
  if (format === '.onnx') return { bytes: saveOnnx(target, model, values, table), parameters }
  const { safetensorsParts } = await import('../../base/files/safetensors.ts')
  const { namedTensors } = await import('../../nn/tensor-names.ts')
  const tensors = namedTensors(model, values, names) as Parameters<typeof safetensorsParts>[0]
  // PyTorch's loader requires the field `format`. Its tensors have the same layout as tutti's.
  const parts = safetensorsParts(tensors, { format: 'pt', model: model.name })
  replaceFile(target, parts)
  return { bytes: parts.reduce((sum, { length }) => sum + length, 0), parameters }
}
