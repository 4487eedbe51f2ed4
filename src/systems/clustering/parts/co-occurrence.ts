/** How often rows are in the same cluster, over the clusterings of many samples. */
import type { I32 } from '../../../base/memory/dtype.ts'
import { countBits } from '../../shared/count-bits.ts'
import { labelAt, labelBits } from './packed-labels.ts'

/** One clustering for each sample, by `packLabels`: 0 for a row outside the sample, and otherwise its cluster from 1 to k. */
export type Clusterings = readonly Uint8Array[]

/** The consensus of pairs among some chosen rows. */
export class CoOccurrence {
  readonly #clusterings: Clusterings
  readonly #chosen: I32
  readonly #bits: number
  /** For each chosen row and each 32 samples: a word that marks the samples with this row, then one word for each bit of its labels. */
  readonly #words: I32
  readonly #wordsPerRow: number

  constructor(clusterings: Clusterings, k: number, chosen: I32) {
    const bits = labelBits(k + 1)
    this.#clusterings = clusterings
    this.#chosen = chosen
    this.#bits = bits
    this.#wordsPerRow = Math.ceil(clusterings.length / 32) * (bits + 1)
    this.#words = new Int32Array(chosen.length * this.#wordsPerRow)
    for (const [sample, labels] of clusterings.entries())
      for (let i = 0; i < chosen.length; i++) {
        const label = labelAt(labels, chosen[i], bits)
        const at = i * this.#wordsPerRow + (sample >> 5) * (bits + 1)
        this.#words[at] |= Math.sign(label) << (sample & 31)
        for (let bit = 0; bit < bits; bit++) this.#words[at + 1 + bit] |= ((label >> bit) & 1) << (sample & 31)
      }
  }

  /** Among the samples with both of two chosen rows, the fraction in which they share a cluster; 0 if there is no such sample. */
  consensus(a: number, b: number): number {
    const words = this.#words
    const bits = this.#bits
    let sampled = 0
    let together = 0
    for (let i = a * this.#wordsPerRow, j = b * this.#wordsPerRow, end = i + this.#wordsPerRow; i < end;) {
      const both = words[i++] & words[j++]
      let differ = 0
      for (let bit = 0; bit < bits; bit++) differ |= words[i++] ^ words[j++]
      sampled += countBits(both)
      together += countBits(both & ~differ)
    }
    return sampled === 0 ? 0 : together / sampled
  }

  /** PAC: the fraction of the pairs whose consensus is above 0.1 and below 0.9. */
  ambiguity(): number {
    const count = this.#chosen.length
    let ambiguous = 0
    for (let a = 1; a < count; a++)
      for (let b = 0; b < a; b++) {
        const consensus = this.consensus(a, b)
        if (consensus > 0.1 && consensus < 0.9) ambiguous++
      }
    return ambiguous / Math.max(1, (count * (count - 1)) / 2)
  }

  /**
   * Extends the clusters of the chosen rows to all rows. Every other row joins the cluster with whose rows it has the highest consensus.
   * @returns the cluster of each row, or −1 if it was in no sample
   */
  extend(clusters: I32, k: number, rows: number): I32 {
    const bits = this.#bits
    // By sample, label and cluster: the number of chosen rows. The label 0 holds those of all labels.
    const tables = this.#clusterings.map((labels) => {
      const table = new Int32Array((k + 1) * k)
      for (const [i, row] of this.#chosen.entries()) {
        const label = labelAt(labels, row, bits)
        if (label === 0) continue
        table[label * k + clusters[i]]++
        table[clusters[i]]++
      }
      return table
    })
    const all = new Int32Array(rows).fill(-1)
    for (const [i, row] of this.#chosen.entries()) all[row] = clusters[i]
    const [together, sampled] = [new Int32Array(k), new Int32Array(k)]
    for (let row = 0; row < rows; row++) {
      if (all[row] >= 0) continue
      together.fill(0)
      sampled.fill(0)
      for (let sample = 0; sample < tables.length; sample++) {
        const table = tables[sample]
        const label = labelAt(this.#clusterings[sample], row, bits)
        for (let c = 0; c < k && label > 0; c++) {
          together[c] += table[label * k + c]
          sampled[c] += table[c]
        }
      }
      for (let c = 0, highest = 0; c < k; c++) {
        if (!(together[c] / sampled[c] > highest)) continue
        highest = together[c] / sampled[c]
        all[row] = c
      }
    }
    return all
  }
}

/** The first `count` rows in `order` that are in at least one sample, in ascending order. */
export function sampledRows(clusterings: Clusterings, k: number, order: I32, count: number): I32 {
  const bits = labelBits(k + 1)
  const rows: number[] = []
  for (let i = 0; i < order.length && rows.length < count; i++)
    if (clusterings.some((labels) => labelAt(labels, order[i], bits) > 0)) rows.push(order[i])
  return Int32Array.from(rows).sort()
}
