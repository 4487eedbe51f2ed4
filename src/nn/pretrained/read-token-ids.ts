import { type Kind, kinds } from '../../base/option-checks.ts'
import type { Source } from './architectures/architecture.ts'
import { optionalSettings } from './settings.ts'

const purposes = { eos_token_id: 'ends a text', pad_token_id: 'pads a text', decoder_start_token_id: 'starts an answer' }

/**
 * Reads special tokens of a language model. A chat model often names the end of a turn only in `generation_config.json`, so that file decides.
 * @throws {DataError} if neither that file nor `config.json` names a token of the vocabulary
 */
export async function readTokenIds(
  { config, folder }: Pick<Source, 'config' | 'folder'>,
  key: keyof typeof purposes,
): Promise<[number, ...number[]]> {
  const generation = await optionalSettings(folder, 'generation_config.json')
  const vocabulary = config.count('vocab_size', 2 ** 24)
  const isToken = (id: unknown): boolean => kinds.wholeNumber.fits(id) && (id as number) < vocabulary
  const tokens: Kind = {
    expected: `one or more tokens from 0 to ${vocabulary - 1}`,
    fits: (value) => [value].flat().length > 0 && [value].flat().every(isToken),
  }
  const settings = generation.value(key) === undefined ? config : generation
  return [settings.get<number>(key, tokens, undefined, `set it to the token that ${purposes[key]}`)].flat() as [number]
}
