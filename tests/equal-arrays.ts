/** Vitest needs seconds to compare large typed arrays. So equal bytes end the comparison, and it sees only those that may differ. */
import { types } from 'node:util'
import { expect } from 'vitest'

const bytesOf = ({ buffer, byteOffset, byteLength }: ArrayBufferView): Buffer => Buffer.from(buffer, byteOffset, byteLength)

expect.addEqualityTesters([
  (a, b) => (types.isTypedArray(a) && a.constructor === b?.constructor && bytesOf(a).equals(bytesOf(b)) ? true : undefined),
])
