import { parseBoolean, parseCount } from '../terminal/parse.ts'

/** The flags of `tutti run` for a model that is already trained. */
export const fineTuning = {
  adapt: { value: 'rank', doc: 'train only low-rank adapters (LoRA) of this rank, such as 8, and the head', parse: parseCount },
  freeze: {
    value: 'pattern',
    doc: 'parameters that are not trained: body for all but the head, or names such as "block0.*"; may be repeated',
    parse: String,
    repeatable: true,
  },
  maxTokens: { value: 'n', doc: 'cut texts after n tokens; fewer are faster (default: set by the model)', parse: parseCount },
  template: { negated: true, doc: 'join each prompt and its answer without the chat template', parse: parseBoolean },
  imageSize: { value: 'pixels', doc: 'side of the images, such as 96; smaller is faster (default: set by the model)', parse: parseCount },
  sampleRate: {
    value: 'hertz',
    doc: 'samples per second that a new network hears, such as 8000 for calls (default: at most 16000)',
    parse: parseCount,
  },
} as const
