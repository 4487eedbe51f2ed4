/** The element types of ONNX that have 16, 8 or 4 bits for a floating-point number. */

interface SmallFloat {
  readonly name: string
  readonly fractionBits: number
  /** The exponent of the smallest normal number. */
  readonly lowestExponent: number
  readonly largest: number
}

/** By the number of the element type. */
export const smallFloats: Readonly<Record<number, SmallFloat>> = {
  17: { name: 'float8e4m3fn', fractionBits: 3, lowestExponent: -6, largest: 448 },
  18: { name: 'float8e4m3fnuz', fractionBits: 3, lowestExponent: -7, largest: 240 },
  19: { name: 'float8e5m2', fractionBits: 2, lowestExponent: -14, largest: 57_344 },
  20: { name: 'float8e5m2fnuz', fractionBits: 2, lowestExponent: -15, largest: 57_344 },
  23: { name: 'float4e2m1', fractionBits: 1, lowestExponent: 0, largest: 6 },
}

/** The nearest number of a type; a tie goes to the even one. @throws {RangeError} if the value is too large, unless it `saturates` */
export function roundedTo({ name, fractionBits, lowestExponent, largest }: SmallFloat, value: number, saturates: boolean): number {
  if (Math.abs(value) > largest && !saturates) throw new RangeError(`${value} does not fit into ${name}, and saturate is 0`)
  const size = Math.min(Math.abs(value), largest)
  const spacing = 2 ** (Math.max(Math.floor(Math.log2(size)), lowestExponent) - fractionBits)
  const steps = size / spacing
  return Math.sign(value) * spacing * (steps % 2 === 0.5 ? Math.floor(steps) : Math.round(steps))
}

/** @throws {RangeError} unless the target of a cast is an integer type of 8 to 64 bits */
export function requireIntegerType(to: number): void {
  if (![2, 3, 4, 5, 6, 7, 12, 13].includes(to)) throw new RangeError(`it casts to ${smallFloats[to]?.name ?? `the element type ${to}`}`)
}

const tables: Float32Array[] = []

/** The value of every bit pattern of float16, which has 10 fraction bits, or of bfloat16, which has 7. */
export function sixteenBitValues(fractionBits: 7 | 10): Float32Array {
  tables[fractionBits] ??=
    fractionBits === 10
      ? new Float32Array(new Float16Array(new Uint16Array(2 ** 16).map((_, bits) => bits).buffer))
      : new Float32Array(new Uint32Array(2 ** 16).map((_, bits) => bits << 16).buffer)
  return tables[fractionBits]
}
