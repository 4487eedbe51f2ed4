/** Opens the pretrained model that a flag or an argument names. */
import { shownText } from '../../base/text/fault-text.ts'
import type { PretrainedOptions } from '../../nn/inference/load-pretrained.ts'
import type { TrainedModel } from '../../nn/inference/trained-model.ts'
import { originText } from '../../engine/records/origin-text.ts'
import { showLoading } from './show-loading.ts'
import type { Reporter } from '../caller.ts'
import { withFlags } from '../flags.ts'

/** Loads a pretrained model with a progress bar, and prints its licence. */
export async function openPretrained(name: string, options: PretrainedOptions, output: Reporter): Promise<TrainedModel> {
  const { loadPretrained } = await import('../../nn/inference/load-pretrained.ts')
  const trained = await showLoading(output, shownText(name), (onProgress) => loadPretrained(name, { ...options, onProgress })).catch(
    (error: unknown) => Promise.reject(withFlags(error)),
  )
  output.note(`model ${originText(trained.origin!)}`)
  return trained
}
