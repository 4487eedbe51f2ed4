/** The formats of tables and figures, besides HTML and JSON. */
export const formats = ['csv', 'md', 'tex', 'svg', 'bib'] as const
export type Format = (typeof formats)[number]
