/** Transcripts are letters for the CTC loss. Number 0 is the blank, and also fills a row after its text. */
import { DataError } from '../../../base/errors.ts'
import { faultText } from '../../../base/text/fault-text.ts'
import { faultAt } from '../../files/file-fault.ts'
import type { TargetKind } from './target-kind.ts'
import { counted } from '../../../base/text/format.ts'
import { allExamples } from '../collection.ts'
import { bestWords, closedVocabulary } from './vocabulary.ts'

/** The part of a text that can be heard: lower case, with single spaces, and without punctuation other than apostrophes in words. */
export function spokenText(text: string): string {
  const lower = text.normalize('NFC').toLowerCase().replaceAll('’', "'")
  return (lower.match(/[^\p{P}\s]+(?:'[^\p{P}\s]+)*/gu) ?? []).join(' ')
}

export const transcript: TargetKind = {
  survey(collection, { note }) {
    const { name, examples } = collection
    const letters = new Set<string>()
    let length = 0
    for (const { label } of allExamples(collection)) {
      const own = [...spokenText(label!)]
      for (const letter of own) letters.add(letter)
      length = Math.max(length, own.length)
    }
    if (length === 0) throw new DataError(faultText(`data: ${name} has no transcripts`, 'words', 'only punctuation', 'check the target'))
    const words = closedVocabulary(examples.map(({ label }) => spokenText(label!)))
    if (words) note(`the transcripts repeat ${counted(words.length, 'word')}, so the model writes only those`)
    return { kind: 'text', classes: [...letters].sort(), length, ...(words && { words }) }
  },
  outputOf: ({ classes }) => ['steps', classes.length + 1],
  typeOf: ({ length = 1, output: [steps] }) => ({ dtype: 'float32', shape: [Math.min(length, steps)] }),
  encode({ label, path }, { classes, output: [steps] }) {
    const numbers = Array.from(spokenText(label!), (letter) => classes.indexOf(letter) + 1)
    // Two equal letters need a blank between them.
    const needed = numbers.length + numbers.filter((number, at) => number === numbers[at - 1]).length
    if (needed <= steps) return numbers
    const fix = 'check that the text belongs to this recording'
    throw faultAt({ area: 'audio', path }, 'the transcript is too long', `at most ${steps} letters`, String(needed), fix)
  },
  decode(outputs, { classes, words }) {
    const texts = outputs.map((logits) => (words ? bestWords(logits, classes, words) : bestPath(logits, classes)))
    return { text: spokenText(texts.join(' ')) }
  },
}

/** Takes the most likely letter of each step, and drops repeats and blanks. */
function bestPath(scores: Float32Array, letters: readonly string[]): string {
  const width = letters.length + 1
  let text = ''
  for (let start = 0, last = 0; start < scores.length; start += width) {
    let best = 0
    for (let at = 1; at < width; at++) if (scores[start + at] > scores[start + best]) best = at
    if (best !== last && best > 0) text += letters[best - 1]
    last = best
  }
  return text
}
