/** The characters of Windows-1252 from 128 to 159, where Latin-1 has control characters. Five codes are unassigned. */
const own = '€\u0081‚ƒ„…†‡ˆ‰Š‹Œ\u008DŽ\u008F\u0090‘’“”•–—˜™š›œ\u009DžŸ'

/** Decodes Windows-1252. The `TextDecoder` of some versions of Node reads it as Latin-1, without the euro sign and quotation marks. */
export const windows1252 = {
  decode: (bytes: Uint8Array = new Uint8Array(0)): string =>
    Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
      .toString('latin1')
      .replaceAll(/[\u0080-\u009F]/g, (character) => own[character.charCodeAt(0) - 128]),
}
