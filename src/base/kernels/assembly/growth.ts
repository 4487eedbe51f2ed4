// The arrays and limits for growing a tree, in the order of `Growth` in base/kernels/impurity.ts. `openGrowth` sets them for the other files.

/** The code of a missing value, which is the highest code. */
export const missing: i32 = 4095

export let rowsOfColumn: usize = 0
export let columns: i32 = 0
export let codes: usize = 0
export let tableLength: usize = 0
export let lowest: usize = 0
export let highest: usize = 0
export let numCodes: usize = 0
export let classes: i32 = 0
export let targets: usize = 0
export let weights: usize = 0
export let order: usize = 0
export let spare: usize = 0
export let records: usize = 0
export let links: usize = 0
export let items: usize = 0
export let lists: usize = 0
export let totals: usize = 0
export let sides: usize = 0
export let choice: usize = 0
export let frontier: usize = 0
export let nodes: usize = 0
export let leaves: usize = 0
export let gains: usize = 0
export let capacity: usize = 0

// When to split.
export let criterion: i32 = 0
export let isRandom: bool = false
export let maxFeatures: i32 = 0
export let maxDepth: i32 = 0
export let maxLeaves: i32 = 0
export let leastRows: i32 = 0
export let leastLeafRows: i32 = 0
export let leastLeafWeight: f64 = 0
export let leastDecrease: f64 = 0
// Columns that splits may use.
export let firstColumn: i32 = 0
export let ownColumns: i32 = 0
// The address of a counter from which threads take the columns of a stump, or 0.
export let takenColumns: usize = 0
// Whether `lowest` and `highest` hold float64. Otherwise thresholds are rounded to float32.
export let isExact: bool = false

/** Reads the addresses and limits at `growth`, one float64 each. */
export function openGrowth(growth: usize): void {
  rowsOfColumn = load<f64>(growth) as usize
  columns = load<f64>(growth, 8) as i32
  codes = load<f64>(growth, 16) as usize
  tableLength = load<f64>(growth, 24) as usize
  lowest = load<f64>(growth, 32) as usize
  highest = load<f64>(growth, 40) as usize
  numCodes = load<f64>(growth, 48) as usize
  classes = load<f64>(growth, 56) as i32
  targets = load<f64>(growth, 64) as usize
  weights = load<f64>(growth, 72) as usize
  order = load<f64>(growth, 80) as usize
  spare = load<f64>(growth, 88) as usize
  records = load<f64>(growth, 96) as usize
  links = load<f64>(growth, 104) as usize
  items = load<f64>(growth, 112) as usize
  lists = load<f64>(growth, 120) as usize
  totals = load<f64>(growth, 128) as usize
  choice = load<f64>(growth, 136) as usize
  frontier = load<f64>(growth, 144) as usize
  nodes = load<f64>(growth, 152) as usize
  leaves = load<f64>(growth, 160) as usize
  gains = load<f64>(growth, 168) as usize
  capacity = load<f64>(growth, 176) as usize
  criterion = load<f64>(growth, 184) as i32
  isRandom = load<f64>(growth, 192) != 0
  maxFeatures = load<f64>(growth, 200) as i32
  maxDepth = load<f64>(growth, 208) as i32
  maxLeaves = load<f64>(growth, 216) as i32
  leastRows = load<f64>(growth, 224) as i32
  leastLeafRows = load<f64>(growth, 232) as i32
  leastLeafWeight = load<f64>(growth, 240)
  leastDecrease = load<f64>(growth, 248)
  firstColumn = load<f64>(growth, 256) as i32
  ownColumns = load<f64>(growth, 264) as i32
  isExact = load<f64>(growth, 272) != 0
  takenColumns = load<f64>(growth, 280) as usize
  sides = totals + ((classes as usize) << 3)
}

/** Lets the kernels read another table with the same columns. */
export function useTable(rows: usize, itsCodes: usize, itsWeights: usize, itsTargets: usize): void {
  rowsOfColumn = rows
  codes = itsCodes
  weights = itsWeights
  targets = itsTargets
}
