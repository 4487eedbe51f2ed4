import { ConfigError } from '../../base/errors.ts'
import type { Dataset } from '../dataset.ts'
import { faultText } from '../../base/text/fault-text.ts'
import type { ReadContext } from '../read-context.ts'
import { type Corpus, type CorpusOptions, nextTokenRows, wholeOption } from './corpus.ts'
import { readLines } from './read-content.ts'

/**
 * Penn Treebank, as rows that continue each other. The text is cut into B streams, and each stream into windows of W tokens. Row b·B + q is
 * window b of stream q, and its target is that window shifted by one token. A batch of B rows advances all streams, so a model can carry
 * its state from batch to batch.
 *
 *     text      │ a b c d e f g h │ i j k l m n o p │        B = 2 streams, W = 3
 *     batch 0   │ a b c │                │ i j k │           targets b c d, j k l
 *     batch 1         │ d e f │                │ l m n │
 *
 * Spaces separate the tokens, and `<eos>` ends each line. Ids follow the order of first appearance in the training text. The test rows come
 * from the validation text, whose last windows are padded with the target −1.
 * @see T. Mikolov, M. Karafiát, L. Burget, J. Černocký, S. Khudanpur, Recurrent neural network based language model, Interspeech 2010
 */
export const ptb: Corpus = {
  options: ['tokens', 'window', 'streams'],
  async read(name, [trainPath, validationPath], options, context) {
    const training = await readTokens(trainPath, context)
    const ids = new Map<string, number>()
    for (const token of training) if (!ids.has(token)) ids.set(token, ids.size)
    const unknown = ids.get('<unk>') ?? 0
    const { tokens = training.length } = options
    const text = Int32Array.from(training.slice(0, wholeOption(name, 'tokens', tokens, 1)), (token) => ids.get(token)!)
    const validation = Int32Array.from(await readTokens(validationPath, context), (token) => ids.get(token) ?? unknown)
    const words = [...ids.keys()]
    return {
      train: windowed(name, text, words, options, false),
      test: windowed(`${name} test`, validation, words, options, true),
    }
  },
}

async function readTokens(path: string, context: ReadContext): Promise<string[]> {
  const tokens: string[] = []
  for (const line of await readLines(path, context)) {
    for (const token of line.split(' ')) if (token !== '') tokens.push(token)
    tokens.push('<eos>')
  }
  return tokens
}

function windowed(name: string, text: Int32Array, words: readonly string[], options: CorpusOptions, keepsLast: boolean): Dataset {
  const streams = wholeOption(name, 'streams', options.streams ?? 20, 1)
  const width = wholeOption(name, 'window', options.window ?? 35, 1)
  const length = Math.floor(text.length / streams)
  // A window needs one extra token as its last target.
  const windows = Math.max(keepsLast ? Math.ceil((length - 1) / width) : Math.ceil((length - width) / width), 0)
  if (windows === 0) {
    const expected = `at least ${streams * (width + 1)} tokens for ${streams} streams with windows of ${width}`
    throw new ConfigError(faultText(`${name}: too few tokens for one window`, expected, text.length, 'use more tokens or fewer streams'))
  }
  const tokensOf = (row: number): Int32Array => {
    const [stream, from] = [row % streams, Math.floor(row / streams) * width]
    return text.subarray(stream * length + from, stream * length + Math.min(length, from + width + 1))
  }
  return nextTokenRows(name, [windows * streams, width], tokensOf, words, { kind: 'sequential', streams })
}
