import type { Command } from 'commander'
import { argument, parseCount, parseNotNegative, parseWhole, repeatable } from '../../terminal/parse.ts'

/** The flags for models that read texts. */
export interface TextFlags {
  readonly text?: string
  readonly input?: readonly string[]
  readonly maxTokens?: number
  readonly tokens?: number
  readonly temperature?: number
  readonly topK?: number
  readonly seed?: number
}

/** The flags that apply only to a model that generates text. */
export const generationFlags = ['tokens', 'temperature', 'topK', 'seed'] as const

/** The names of all {@link TextFlags}. */
export const textFlags = ['text', 'input', 'maxTokens', ...generationFlags] as const

/** Adds the {@link TextFlags}. @param readsFiles - Also add those that say where the texts are */
export function addTextFlags(command: Command, readsFiles = true): Command {
  if (readsFiles)
    command
      .option(
        '--text <column>',
        'column with the texts: name, or number from 0 (default: that of training, the only one, or the one named text)',
      )
      .option('--input <text>', 'a text to predict instead of files; may be repeated', repeatable(String))
  return command
    .option('--max-tokens <n>', 'read only the first n tokens of a text, or the last n of a prompt', argument(parseCount))
    .option('--tokens <n>', 'most tokens that a language model adds to a prompt (default: 50)', argument(parseCount))
    .option(
      '--temperature <x>',
      'randomness of generated text; 0 always takes the most likely token (default: 0.8)',
      argument(parseNotNegative),
    )
    .option('--top-k <k>', 'draw each token from the k most likely ones (default: 40)', argument(parseCount))
    .option('--seed <n>', 'seed of generated text (default: 1)', argument(parseWhole))
}
