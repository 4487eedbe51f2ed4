/** The rules by which each release read and prepared rows. `data/row-rules.ts` describes them. */

export const rulesOf050 = {
  detect: 'full',
  keepsTypes: true,
  dates: {},
  findsLocalTimes: true,
  dropsIds: true,
  findsInputs: true,
  readsModules: true,
  findsAnswers: true,
  findsSerialNumbers: true,
  preparation: 'automatic',
  fitsOnSplits: true,
  hidesRows: false,
  isLenient: true,
  choosesSplit: false,
  dropsPaths: false,
  hasBasicEncoder: false,
  hasBasicNodeFeatures: true,
  matchesHeads: false,
  splitsLabels: false,
  weighsPixels: false,
  readsFurtherBand: false,
  lowersLoneRate: false,
}

export const rulesOf040 = {
  ...rulesOf050,
  keepsTypes: false,
  dates: { firstYear: 1969, findsMonths: false },
  findsLocalTimes: false,
  dropsIds: false,
  findsInputs: false,
  readsModules: false,
  findsAnswers: false,
  fitsOnSplits: false,
}

/** These also hold for the releases before it. */
export const rulesOf030 = { ...rulesOf040, detect: 'basic', findsSerialNumbers: false, preparation: 'plain', hasBasicEncoder: true }
