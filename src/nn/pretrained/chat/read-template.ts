import { DataError } from '../../../base/errors.ts'
import { kinds } from '../../../base/option-checks.ts'
import type { TextJSON } from '../../onnx/metadata.ts'
import type { Source } from '../architectures/architecture.ts'
import { optionalSettings, readText } from '../settings.ts'
import { readNamedTokens } from '../tokenizer-settings.ts'

/** Reads the chat template of a model, if it has one. @throws {DataError} if it has several, and none is the default */
export async function readTemplate({ folder, config }: Pick<Source, 'folder' | 'config'>): Promise<Pick<TextJSON, 'chat' | 'answers'>> {
  const settings = await optionalSettings(folder, 'tokenizer_config.json')
  const inSettings = settings.value('chat_template')
  const isGpt2 = config.json['model_type'] === 'gpt2'
  // A cache may lack this file, and must still work without a network.
  const inFile = await readText(folder, 'chat_template.jinja').catch((error: unknown) => {
    if (error instanceof DataError && (isGpt2 || inSettings)) return undefined
    throw error
  })
  if (!inFile && !inSettings) return {}
  const usual = Array.isArray(inSettings) ? (inSettings.find((each) => each?.name === 'default')?.template as string) : undefined
  const template = inFile || usual || settings.get<string>('chat_template', kinds.text, undefined, 'save one as chat_template.jinja')
  const { special } = await readNamedTokens(folder, settings)
  const tokens = [...special].flatMap(([key, [content]]) => (key.endsWith('_token') && content ? [[key, content] as const] : []))
  // GPT-2 has always continued plain texts, even if it has a template.
  return { chat: { template: template.replaceAll('\r\n', '\n'), tokens: Object.fromEntries(tokens) }, ...(!isGpt2 && { answers: true }) }
}
