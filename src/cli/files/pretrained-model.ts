/** Opens the pretrained model that a flag or an argument names. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { shownText } from '../../data/fault-text.ts'
import type { PretrainedOptions } from '../../inference/load-pretrained.ts'
import type { TrainedModel } from '../../inference/trained-model.ts'
import type { Origin } from '../../nn/onnx/metadata.ts'
import type { Output } from '../terminal/output.ts'
import { showLoading } from './load-data.ts'

/** The folder of a run has a `config.json` too, but also one of these files. */
const ofRuns = ['command.json', 'metrics.jsonl', 'summary.json']

/** Whether a name is `hf:NAME`, or a folder with the `config.json` of a pretrained model. */
export function isPretrained(name: string): boolean {
  const has = (file: string): boolean => existsSync(join(name, file))
  const isExported = has('model.onnx') && !has('model.safetensors')
  return name.startsWith('hf:') || (has('config.json') && !ofRuns.some(has) && !isExported)
}

/** Loads a pretrained model with a progress bar, and prints its licence. */
export async function openPretrained(name: string, options: PretrainedOptions, output: Output): Promise<TrainedModel> {
  const { loadPretrained } = await import('../../inference/load-pretrained.ts')
  const trained = await showLoading(output, shownText(name), (onProgress) => loadPretrained(name, { ...options, onProgress }))
  output.note(originLine(trained.origin!))
  return trained
}

/** `model hf:owner/name, commit 1110a24, licence apache-2.0` */
export function originLine({ name, commit, licence }: Origin): string {
  const terms = licence === undefined ? 'no licence named (check its terms before you use it)' : `licence ${licence}`
  return shownText(`model ${name}, ${commit === undefined ? '' : `commit ${commit.slice(0, 7)}, `}${terms}`)
}
