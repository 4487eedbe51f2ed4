/**
 * What work costs on the clocks of `virtual`, if it is neither counted in floating-point operations nor measured: about what one core needs.
 * @packageDocumentation
 */

/** Seconds that each run of a graph takes beside its arithmetic: the batch, the call and the update. */
export const runSeconds = 1.5e-4

/** Seconds that a step needs for each block that it reads from a table on disk, and writes back. */
export const blockSeconds = 4e-5

/** Seconds that a rank needs to write a letter, or to read one. */
export const letterSeconds = 15e-6

/** Seconds by which a role is later than it states, because its code and its networks are compiled first. */
export const startSeconds = 0.05
