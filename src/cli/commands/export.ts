import { extname, resolve } from 'node:path'
import { Option } from 'commander'
import { ConfigError } from '../../base/errors.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import type { TensorNaming } from '../../nn/tensor-names.ts'
import type { AddCommand } from '../terminal/context.ts'
import { formatBytes, formatCount } from '../../base/text/format.ts'
import { replaceFile } from '../../base/files/replace-file.ts'
import { findModelFile, isPretrained } from '../../engine/records/find-model.ts'
import { openPretrained } from '../files/pretrained-model.ts'

interface ExportOptions {
  readonly output: string
  readonly names: TensorNaming
}

const formats = ['.onnx', '.safetensors'] as const
type Format = (typeof formats)[number]

/** `tutti export` saves a trained network as ONNX (the inference model) or safetensors (only the parameters). */
export const addExport: AddCommand = (program, { output }) => {
  program
    .command('export')
    .summary('save a network as ONNX or safetensors')
    .description(
      'Saves the network of a finished run or of an .onnx file. The extension of --output selects the format: .onnx (standard operators of ' +
        'opset 17, any batch size, for any ONNX runtime) or .safetensors (parameters by name, readable by PyTorch).',
    )
    .argument('<from>', 'a run folder, such as runs/2026-01-31-lenet-5, an .onnx file, or a pretrained model: hf:NAME or its folder')
    .requiredOption('-o, --output <file>', 'file to write: .onnx or .safetensors')
    .addOption(
      new Option('--names <naming>', "tensor names in safetensors: those of tutti, or those of PyTorch's modules")
        .choices(['tutti', 'hugging-face'])
        .default('tutti'),
    )
    .option('--json', 'print one JSON document')
    .addHelpText(
      'after',
      '\nExamples:\n  tutti export runs/my-run -o lenet5.onnx\n  tutti export lenet5.onnx -o lenet5.safetensors --names hugging-face',
    )
    .action(async (from: string, { output: target, names }: ExportOptions) => {
      const format = requireFormat(target)
      const isFile = !isPretrained(from)
      const source = isFile ? findModelFile('export', from) : from
      if (format === '.onnx' && names !== 'tutti')
        throw new ConfigError(`export: --names is for .safetensors — expected no --names beside an .onnx file, got ${names}`)
      const { loadModel } = await import('../../nn/inference/trained-model.ts')
      const trained = isFile ? loadModel(source) : await openPretrained(from, {}, output)
      const { bytes, parameters } = await convert(trained, target, format, names)
      if (names === 'hugging-face' && trained.origin)
        output.note(
          'the layers keep the names that they have in tutti, so transformers cannot load this file (use .onnx for other runtimes)',
        )
      const result = { source, file: resolve(target), bytes, parameters }
      output.result(result, () => `${target}: ${formatCount(parameters)} parameters, ${formatBytes(bytes)}`)
    })
}

function requireFormat(target: string): Format {
  const ending = extname(target)
  const format = formats.find((known) => known === ending)
  if (format === undefined)
    throw new ConfigError(`export: no such format — expected a file ending in ${formats.join(' or ')}, got ${target}`)
  return format
}

/** Writes `target`, and returns its size. */
async function convert(
  { model, values, table }: TrainedModel,
  target: string,
  format: Format,
  names: TensorNaming,
): Promise<{ bytes: number; parameters: number }> {
  const { saveOnnx } = await import('../../nn/inference/save-onnx.ts')
  const parameters = Object.values(values).reduce((sum, array) => sum + array.length, 0)
  if (format === '.onnx') return { bytes: saveOnnx(target, model, values, table), parameters }
  const { encodeSafetensors } = await import('../../base/files/safetensors.ts')
  const { namedTensors } = await import('../../nn/tensor-names.ts')
  const tensors = namedTensors(model, values, names) as Parameters<typeof encodeSafetensors>[0]
  // PyTorch's loader requires the field `format`. Its tensors have the same layout as tutti's.
  const bytes = encodeSafetensors(tensors, { format: 'pt', model: model.name })
  replaceFile(target, bytes)
  return { bytes: bytes.byteLength, parameters }
}
