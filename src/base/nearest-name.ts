/**
 * The restricted Damerau–Levenshtein distance. An edit inserts, deletes or replaces a letter, or swaps two adjacent letters. No substring
 * is edited twice. `fastest-levenshtein` counts a swap as two edits, so `bps` would no longer suggest `bsp`.
 * @see Damerau, A technique for computer detection and correction of spelling errors, CACM 7(3), 1964
 */
export function editDistance(a: string, b: string): number {
  // Rows i−2, i−1 and i of the table d[i][j] = distance between the first i letters of a and the first j of b.
  let beforeLast: number[] = []
  let last = Array.from({ length: b.length + 1 }, (_, j) => j)
  for (let i = 1; i <= a.length; i++) {
    const row = [i]
    for (let j = 1; j <= b.length; j++) {
      const same = a[i - 1] === b[j - 1] ? 0 : 1
      let best = Math.min(last[j]! + 1, row[j - 1]! + 1, last[j - 1]! + same)
      const swapped = i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]
      if (swapped) best = Math.min(best, beforeLast[j - 2]! + 1)
      row.push(best)
    }
    beforeLast = last
    last = row
  }
  return last[b.length]!
}

/**
 * Returns the name that is closest to `typed`, or undefined if none is close. A name is close if at most a third of the letters differ (one
 * is always allowed), or if one string is a prefix of the other. Case is ignored. Of equally close names, the first wins.
 */
export function nearestName(typed: string, names: Iterable<string>): string | undefined {
  const wanted = typed.toLowerCase()
  let best: string | undefined
  let bestDistance = Number.POSITIVE_INFINITY
  for (const name of names) {
    const candidate = name.toLowerCase()
    const isBeginning = wanted.length >= 2 && (candidate.startsWith(wanted) || wanted.startsWith(candidate)) && candidate.length >= 2
    const allowed = Math.max(1, Math.floor(Math.max(wanted.length, candidate.length) / 3))
    const distance = editDistance(wanted, candidate)
    // A prefix counts as close, but a name within the allowed distance is preferred.
    const isClose = distance <= allowed && distance < wanted.length
    const rank = isClose ? distance : isBeginning ? allowed + 1 : Number.POSITIVE_INFINITY
    if (rank < bestDistance) {
      best = name
      bestDistance = rank
    }
  }
  return best
}

/** The end of a message about an unknown name: ` — did you mean bsp?`, or an empty string if no name is close. */
export function didYouMean(typed: string, names: Iterable<string>): string {
  const nearest = nearestName(typed, names)
  return nearest === undefined ? '' : ` — did you mean ${nearest}?`
}
