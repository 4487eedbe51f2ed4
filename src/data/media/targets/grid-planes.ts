/**
 * The planes of the target for boxes. `heat` is the score that a cell should give to its `class`, and `weight` is its share in the loss of
 * its box. The last four are those of the output. A cell without a box has only zeros.
 */
export const gridPlanes = { class: 0, heat: 1, weight: 2, x: 3, y: 4, logWidth: 5, logHeight: 6 } as const

export const numGridPlanes = 7
