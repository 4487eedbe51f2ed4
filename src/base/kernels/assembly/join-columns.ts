// Joins the columns of a block into sparse float32 rows. Each piece has a record of four uint32 fields: its address, its kind, its first
// column and its width. The kinds are 0 for the int32 position of a 1 (−1 for none), 1 for one float64 column, and 2 for float32 rows.

/** Writes the end of each row to `ends`, and returns the number of values. Each value is stored, and a zero is then overwritten. */
export function joinColumns(records: usize, pieces: usize, rows: usize, ends: usize, columns: usize, values: usize): usize {
  const last = records + (pieces << 4)
  let to: usize = 0
  for (let row: usize = 0; row < rows; row++) {
    for (let record = records; record < last; record += 16) {
      const address = load<usize>(record)
      const kind = load<u32>(record, 4)
      let column = load<i32>(record, 8)
      if (kind === 0) {
        const place = load<i32>(address + (row << 2))
        store<i32>(columns + to, column + place)
        store<f32>(values + to, 1)
        to += ((place >= 0) as usize) << 2
      } else if (kind === 1) {
        const value = load<f64>(address + (row << 3))
        store<i32>(columns + to, column)
        store<f32>(values + to, value as f32)
        to += ((value !== 0) as usize) << 2
      } else {
        const bytes = load<usize>(record, 12) << 2
        for (let from = address + row * bytes, end = from + bytes; from < end; from += 4) {
          const bits = load<u32>(from)
          store<i32>(columns + to, column++)
          store<u32>(values + to, bits)
          to += ((bits << 1 !== 0) as usize) << 2
        }
      }
    }
    store<u32>(ends + (row << 2), to >> 2)
  }
  return to >> 2
}
