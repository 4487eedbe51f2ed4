/** Finds the fields of a protobuf message without decoding it. */

/** The bytes from `start` to `end` − 1. */
export type ByteRange = readonly [start: number, end: number]

/**
 * Splits a message into the contents of one field of messages or strings, and the bytes of all other fields.
 * @param byteAt - Gets rising positions, and only those of the heads of fields
 * @throws {RangeError} if the bytes are not a message
 */
export function splitFields(
  byteAt: (at: number) => number,
  [start, end]: ByteRange,
  field: number,
): readonly [chosen: ByteRange[], others: ByteRange[]] {
  const chosen: ByteRange[] = []
  const others: ByteRange[] = []
  let [at, kept] = [start, start]
  const varint = (): number => {
    for (let [value, unit] = [0, 1]; at < end && unit < 2 ** 70; unit *= 128) {
      const byte = byteAt(at++)
      value += (byte & 127) * unit
      if (byte < 128) return value
    }
    throw new RangeError('a number does not end')
  }
  while (at < end) {
    const head = at
    const tag = varint()
    const [number, wireType] = [Math.floor(tag / 8), tag % 8]
    if (number === 0 || ![0, 1, 2, 5].includes(wireType)) throw new RangeError(`invalid tag ${tag}`)
    if (wireType === 0) varint()
    const length = wireType === 2 ? varint() : wireType === 1 ? 8 : wireType === 5 ? 4 : 0
    at += length
    if (at > end) throw new RangeError('the message ends within a field')
    if (number !== field || wireType !== 2) continue
    chosen.push([at - length, at])
    if (head > kept) others.push([kept, head])
    kept = at
  }
  return [chosen, [...others, [kept, end]]]
}

/** {@link splitFields} for a message in memory. The results are views of it. */
export function splitMessage(message: Uint8Array, field: number): readonly [chosen: Uint8Array[], others: Uint8Array[]] {
  const [chosen, others] = splitFields((at) => message[at]!, [0, message.length], field)
  const viewOf = ([start, end]: ByteRange): Uint8Array => message.subarray(start, end)
  return [chosen.map(viewOf), others.map(viewOf)]
}
