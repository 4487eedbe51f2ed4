// Shifts and mirrors images in place. Uncovered pixels get the value `fill`.

// moves: for each image, mirrored (0 or 1), rows down, columns right. scratch: one plane.
export function flipShift(images: usize, n: usize, channels: usize, height: i32, width: i32, moves: usize, fill: f32, scratch: usize): void {
  const rowBytes = (width as usize) << 2
  const planeBytes = rowBytes * (height as usize)
  for (let image: usize = 0; image < n; image++, moves += 12) {
    const mirrored = load<i32>(moves) != 0
    const down = load<i32>(moves, 4)
    const right = load<i32>(moves, 8)
    if (!mirrored && down == 0 && right == 0) {
      images += planeBytes * channels
      continue
    }
    for (let channel: usize = 0; channel < channels; channel++, images += planeBytes) {
      copyFloats(scratch, images, planeBytes)
      for (let y = 0; y < height; y++) {
        const into = images + (y as usize) * rowBytes
        const from = y - down
        const isInside = from >= 0 && from < height
        const start = isInside ? min(width, max(0, right)) : 0
        const end = isInside ? max(0, min(width, width + right)) : 0
        for (let x = 0; x < start; x++) store<f32>(into + ((x as usize) << 2), fill)
        for (let x = end; x < width; x++) store<f32>(into + ((x as usize) << 2), fill)
        if (start >= end) continue
        const first = mirrored ? width - (end - right) : start - right
        const source = scratch + (from as usize) * rowBytes + ((first as usize) << 2)
        const bytes = ((end - start) as usize) << 2
        if (mirrored) copyReversed(into + ((start as usize) << 2), source, bytes)
        else copyFloats(into + ((start as usize) << 2), source, bytes)
      }
    }
  }
}

function copyReversed(into: usize, from: usize, bytes: usize): void {
  let at: usize = 0
  for (; at + 16 <= bytes; at += 16) {
    const four = v128.load(from + bytes - 16 - at)
    v128.store(into + at, v128.shuffle<f32>(four, four, 3, 2, 1, 0))
  }
  for (; at < bytes; at += 4) store<f32>(into + at, load<f32>(from + bytes - 4 - at))
}

// memory.copy is much slower on shared memory.
function copyFloats(into: usize, from: usize, bytes: usize): void {
  let at: usize = 0
  for (; at + 16 <= bytes; at += 16) v128.store(into + at, v128.load(from + at))
  for (; at < bytes; at += 4) store<f32>(into + at, load<f32>(from + at))
}
