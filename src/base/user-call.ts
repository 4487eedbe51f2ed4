/**
 * Shows the control thread whether this worker is inside a short call of the user's code, such as the step of an environment. Such a call
 * must return within the timeout, unlike other computations. Outside a worker, these functions have no effect.
 */

/** The word is odd during a call. */
let counter: Int32Array = new Int32Array(1)

/** Counts the calls of this thread in a shared word. */
export function countUserCallsIn(word: Int32Array): void {
  counter = word.fill(0)
}

/** Call this before the user's code. */
export function enterUserCall(): void {
  counter[0] = ((counter[0] as number) + 1) | 1
}

/** Call this after the user's code, also if it has thrown. */
export function leaveUserCall(): void {
  counter[0] = ((counter[0] as number) + 1) & ~1
}
