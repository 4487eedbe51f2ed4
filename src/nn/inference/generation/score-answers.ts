import { present } from '../../../base/present.ts'
import { conversationIn } from '../../../data/conversation.ts'
import { bleuScore } from '../../../data/metrics/bleu.ts'
import type { RowNotes } from '../../../data/preprocessing/row-notes.ts'
import type { Example } from '../../pretrained/chat/example-tokens.ts'
import { type Answerer, answerBlock } from '../answerer.ts'
import type { GenerationOptions } from './generation-options.ts'
import type { ScoreOptions } from './score-tokens.ts'
import { deviceOf } from '../../device-choice.ts'
import { mostGpuRows } from '../gpu-batch-size.ts'

/** The progress moves after this many prompts. */
const cpuBlockRows = 64

/**
 * Answers each prompt once, with greedy decoding. The rows with the same prompt are its references.
 * @param notes - Collects the notes about cut texts
 * @returns BLEU in lower case, the share of the prompts whose answer equals a reference, and the answer for each row
 */
export async function scoreAnswers(
  model: Answerer,
  examples: readonly Example[],
  options: ScoreOptions & Pick<GenerationOptions, 'tokens'>,
  notes: RowNotes,
) {
  const { intraOpThreads, signal, onProgress, tokens } = options
  const pairs = examples.map(withPlainAnswer)
  const references = new Map<string, string[]>()
  // BLEU takes no empty reference, which a call of a tool has.
  for (const { prompt, answer } of pairs) references.getOrInsertComputed(prompt, () => []).push(answer.trim() || ' ')
  const prompts = [...references.keys()]
  const answers = new Map<string, string>()
  const network = { temperature: 0, intraOpThreads, ...deviceOf(options), ...present({ signal, tokens }) }
  const blockRows = options.device === 'gpu' ? mostGpuRows.texts : cpuBlockRows
  for (let start = 0; start < prompts.length; start += blockRows) {
    const values = prompts.slice(start, start + blockRows)
    const { texts = [] } = await answerBlock(model, { rows: values.length, values }, { network }, notes)
    for (const [at, text] of texts.entries()) answers.set(values[at]!, text.trim() || ' ')
    onProgress?.({ done: answers.size, total: prompts.length })
  }
  return {
    bleu: bleuScore([...references.values()], [...answers.values()], { lowercase: true }),
    exactMatch: prompts.filter((prompt) => references.get(prompt)!.includes(answers.get(prompt)!)).length / prompts.length,
    answers: pairs.map(({ prompt }) => answers.get(prompt)!.trim()),
  }
}

/** Of a conversation, only the last answer is generated. */
function withPlainAnswer({ prompt, answer }: Example, row: number): { readonly prompt: string; readonly answer: string } {
  if (answer !== undefined) return { prompt, answer: conversationIn(answer, row)?.messages[0]?.content ?? answer }
  const { messages, tools } = conversationIn(prompt, row)!
  const last = messages.findLastIndex(({ role }) => role === 'assistant')
  return { prompt: JSON.stringify({ messages: messages.slice(0, last), tools }), answer: messages[last]!.content }
}
