/** The number of other rows in a block of kernel values, which is `[rows, lanes]`. */
export const lanes = 16

/** Maximum number of points in a working set. */
export const mostTogether = 256
