/**
 * A stream cannot know whether a text will occur again. So a category gets its code at once, but its text is kept only when a second row or
 * person has it. Until then, `words` has a mark with short hashes of the text and of its owner, by which a resumed stream finds the code.
 */
import { hashOf } from '../../../engine/roles/shuffle.ts'
import type { StreamTable } from './stream-table.ts'
import { hiddenMark, isHiddenMark } from '../../../data/preprocessing/private-values.ts'

const markPattern = /^\(hidden (\d+) (\d+)\)$/

/** The categories of a column that only one row or person has had so far. */
export class HiddenWords {
  readonly #words: string[]
  /** By the hash of the text. */
  readonly #hidden = new Map<number, { readonly code: number; readonly owner: number }>()

  /** @param words - The list of the column, which this object changes */
  constructor(words: string[]) {
    this.#words = words
    for (const [code, word] of words.entries()) {
      const [, hash, owner] = markPattern.exec(word) ?? []
      if (hash) this.#hidden.set(Number(hash), { code, owner: Number(owner) })
    }
  }

  /**
   * Finds or adds a text that the list does not show.
   * @param person - The name of the person, or the number of the row
   * @returns its code, or undefined if it is new and the list has `most` entries
   */
  codeOf(word: string, person: string | number, most: number): number | undefined {
    const [hash, owner] = [hashOf(word, 'stream'), hashOf(person, 'stream')]
    const known = this.#hidden.get(hash)
    if (known && known.owner !== owner) {
      this.#words[known.code] = word
      this.#hidden.delete(hash)
    }
    if (known || this.#words.length >= most) return known?.code
    this.#hidden.set(hash, { code: this.#words.length, owner })
    return this.#words.push(hiddenMark(`${hash} ${owner}`)) - 1
  }
}

/** The table for a model, which needs no hashes. */
export function withoutHashes(table: StreamTable): StreamTable {
  const plain = (word: string, code: number): string => (isHiddenMark(word) ? hiddenMark(code) : word)
  return { ...table, features: table.features.map((column) => (column.words ? { ...column, words: column.words.map(plain) } : column)) }
}
