/** How a table of one's own is learned where nothing else is said; `tutti run --help` says it, too. */
export const ownDefaults = {
  /** Hidden units of the perceptron. */
  units: '64,32',
  /** Share of the rows that is held out and scored. */
  testShare: 0.2,
  /** Of adam; it falls as a cosine. */
  learningRate: 0.001,
  /** Batches that the rows make, as far as these are neither too small nor too large. */
  batches: 20,
  batchRows: { least: 16, most: 200 },
  /** What a small network needs, as far as it sees each row often enough, and not too often. */
  steps: 3000,
  epochs: { least: 10, most: 400 },
} as const
