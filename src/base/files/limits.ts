/** The limits that several parsers share. docs/limits.md lists all limits. */

/** The longest row of a text file, in bytes. */
export const mostRowBytes = 2 ** 26

/** The largest number of columns in a table. */
export const mostColumns = 2 ** 21

/** The deepest nesting of lists and objects. Recursive code, such as `JSON.stringify`, overflows the stack at a few thousand levels. */
export const mostLevels = 1000
