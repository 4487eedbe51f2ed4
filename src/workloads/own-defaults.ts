/** The defaults of `tutti run --data`. Its help prints them. */
export const ownDefaults = {
  /** The sizes of the hidden layers. */
  units: '64,32',
  /** The fraction of the rows that is held out and scored. */
  testShare: 0.2,
  /** The initial rate of Adam, with a cosine schedule. */
  learningRate: 0.001,
  /** Batches per epoch, as long as their size stays within `batchRows`. */
  batches: 20,
  batchRows: { least: 16, most: 200 },
  /** Steps per run, as long as the number of epochs stays within `epochs`. */
  steps: 3000,
  epochs: { least: 10, most: 400 },
} as const
