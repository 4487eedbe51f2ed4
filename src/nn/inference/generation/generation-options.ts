import { type Count, kinds, type NotNegative, type Positive, type WholeNumber } from '../../../base/option-checks.ts'

/** Options of `predict` for a language model that continues or answers texts. Its `generation_config.json` replaces their defaults. */
export interface GenerationOptions {
  /** The most tokens that are added to a prompt (default: 50, or 256 for an answer, if they fit). A text also stops at the end token. */
  readonly tokens?: Count
  /** The scores are divided by it before a token is drawn. 0 always takes the most likely token (default: 0.8; 0 for an answer without `topK`, `topP` and `seed`). */
  readonly temperature?: NotNegative
  /** A token is drawn from this many of the most likely ones (default: 40). */
  readonly topK?: Count
  /** Of these, only the most likely ones that together have this probability can be drawn (default: 1). */
  readonly topP?: Positive
  /** The score of a token that the prompt or the text already has is lowered by this factor, as in transformers (default: 1). */
  readonly repetitionPenalty?: Positive
  /** The same prompt and seed draw the same text, whatever the other prompts are (default: 1). */
  readonly seed?: WholeNumber
  /** Only the last tokens of a longer prompt are read (default: a prompt that does not fit into the model is an error). */
  readonly maxTokens?: Count
  /** With false, a prompt is continued as it is, without the chat template (default: true). */
  readonly template?: boolean
  /** Stops the generation, so that `predict` rejects. */
  readonly signal?: AbortSignal
  /** Receives each new piece of a text, in whole characters, with the number of its prompt. */
  readonly onText?: (piece: string, row: number) => void
}

/** The validation rule of each of the {@link GenerationOptions}. */
export const generationOptions = {
  tokens: kinds.count,
  temperature: kinds.notNegative,
  topK: kinds.count,
  topP: { expected: 'a number above 0, and at most 1', fits: (value: unknown) => typeof value === 'number' && value > 0 && value <= 1 },
  repetitionPenalty: kinds.positive,
  seed: kinds.wholeNumber,
  maxTokens: kinds.count,
  template: kinds.flag,
  signal: kinds.signal,
  onText: kinds.callback,
} as const

/** An answer ends by itself, so its limit is higher. */
export const usualTokens = { continuation: 50, answer: 256 }
