/** Reads the defaults that a language model has for writing text. */
import { type Kind, kinds } from '../../base/option-checks.ts'
import { present } from '../../base/present.ts'
import { generationOptions } from '../inference/generation/generation-options.ts'
import type { GenerationJSON } from '../onnx/metadata.ts'
import type { ModelFolder } from './hub/model-folder.ts'
import { optionalSettings } from './settings.ts'

/** transformers draws with these values, unless the file has others. */
const ofTransformers = { draws: true, temperature: 1, topK: 50 } as const
/** transformers writes 0 for no limit. */
const allTokens = 2 ** 24

const tokens: Kind = { expected: 'a list of tokens', fits: (value) => Array.isArray(value) && value.every(kinds.wholeNumber.fits) }

/** @returns undefined if the model has no such settings @throws {DataError} for a value that cannot be used */
export async function readGeneration(folder: ModelFolder): Promise<GenerationJSON | undefined> {
  const settings = await optionalSettings(folder, 'generation_config.json')
  const given = <Value = number>(key: string, kind: Kind) =>
    settings.value(key) === undefined ? undefined : settings.get<Value>(key, kind)
  const topK = given('top_k', kinds.wholeNumber)
  const own = present({
    temperature: given('temperature', generationOptions.temperature),
    topK: topK === 0 ? allTokens : topK,
    topP: given('top_p', generationOptions.topP),
    repetitionPenalty: given('repetition_penalty', generationOptions.repetitionPenalty),
    suppressed: given<number[]>('suppress_tokens', tokens),
  })
  if (settings.flag('do_sample', false)) return { ...ofTransformers, ...own }
  // Without do_sample, transformers does not use the values for drawing.
  const { repetitionPenalty, suppressed } = own
  return (repetitionPenalty ?? suppressed) === undefined ? undefined : present({ repetitionPenalty, suppressed })
}
