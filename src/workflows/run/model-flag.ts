import { isModuleFile } from '../../base/files/module-file.ts'
import { ConfigError } from '../../base/errors.ts'
import type { TrainSpec } from '../../run/options/spec.ts'
import { imageModel, isModelName, ownDefaults, plainModel, workloadName } from '../../experiments/workloads/own-defaults.ts'
import { sourceName } from '../../data/files/part-files.ts'
import { hubHint } from '../../engine/records/find-model.ts'

/** The name of the workload that `--model` and `--data` define. */
export const ownWorkloadId = ({ data = '', model = '' }: { readonly data?: string; readonly model?: string }): string =>
  workloadName(model, sourceName(data))

/** The name of a built-in model, or the export of the file that `--model` names. @throws {ConfigError} if there is none */
export async function modelOf(text = ''): Promise<string | TrainSpec['model']> {
  if (isModelName(text)) return text
  if (!isModuleFile(text))
    throw new ConfigError(
      `--model: unknown model '${text}' — expected hidden layer sizes such as ${plainModel}, ${ownDefaults.network.name}, ${imageModel}, your own file such as ./my-model.ts, an .onnx file from PyTorch, hf:NAME, or a folder with config.json${hubHint(text)}`,
    )
  return (await import('../../run/user-code/load-model.ts')).loadModelFile(text)
}
