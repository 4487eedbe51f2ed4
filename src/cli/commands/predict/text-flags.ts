import type { Command } from 'commander'
import { argument, numberIn, parseCount, parseNotNegative, parseWhole, repeatable } from '../../terminal/parse.ts'

/** Adds the flags for models that read texts. @param readsFiles - Also add those that say where the texts are */
export function addTextFlags(command: Command, readsFiles = true): Command {
  if (readsFiles)
    command
      .option(
        '--text <column>',
        'column with the texts: name, or number from 0; two for a reranker, such as query,passage (default: that of training, the only one, text, messages or prompt)',
      )
      .option('--input <text>', 'a text to predict instead of files; may be repeated', repeatable(String))
  else command.option('--text <a,b>', 'the two fields of a row that a reranker reads, such as query,passage')
  return command
    .option('--max-tokens <n>', 'read only the first n tokens of a text, or the last n of a prompt', argument(parseCount))
    .option('--tokens <n>', 'most tokens that a language model adds to a prompt (default: 50, or 256 for an answer)', argument(parseCount))
    .option(
      '--temperature <x>',
      'randomness of generated text; 0 always takes the most likely token (default: that of the model, or 0.8; 0 for an answer without --top-k, --top-p and --seed)',
      argument(parseNotNegative),
    )
    .option('--top-k <k>', 'draw each token from the k most likely ones (default: that of the model, or 40)', argument(parseCount))
    .option(
      '--top-p <p>',
      'draw only the most likely tokens that together have this probability (default: that of the model, or 1)',
      numberIn({ above: 0, max: 1 }),
    )
    .option(
      '--repetition-penalty <x>',
      'above 1, tokens that a text already has become less likely (default: that of the model, or 1)',
      numberIn({ above: 0 }),
    )
    .option('--seed <n>', 'seed of generated text (default: 1)', argument(parseWhole))
    .option('--no-template', 'continue a prompt as it is, without the chat template')
}
