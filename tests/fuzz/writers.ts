/** Small writers of binary formats. */
import { crc32, deflateRawSync, gzipSync } from 'node:zlib'

/** Changes some bytes of a file before they are packed, so that the damage reaches the parser behind the decompressor. */
export type Change = (bytes: Buffer) => Buffer
export const unchanged: Change = (bytes) => bytes

export const bytesOf = ({ buffer }: ArrayBufferView): Buffer => Buffer.from(buffer)
const uint16 = (...values: number[]): Buffer => bytesOf(Uint16Array.from(values))
const uint32 = (...values: number[]): Buffer => bytesOf(Uint32Array.from(values))
const joined = (...parts: (string | Buffer)[]): Buffer =>
  Buffer.concat(parts.map((part) => (typeof part === 'string' ? Buffer.from(part, 'latin1') : part)))

export function zip(files: Readonly<Record<string, string | Buffer>>, change = unchanged): Buffer {
  let [bodies, list] = [joined(), joined()]
  for (const [name, given] of Object.entries(files)) {
    const content = change(Buffer.from(given))
    const packed = deflateRawSync(content)
    const fields = joined(uint16(20, 0, 8, 0, 0), uint32(crc32(content), packed.length, content.length, name.length))
    list = joined(list, 'PK\x01\x02\0\0', fields, Buffer.alloc(10), uint32(bodies.length), name)
    bodies = joined(bodies, 'PK\x03\x04', fields, name, packed)
  }
  const count = Object.keys(files).length
  return joined(bodies, list, 'PK\x05\x06', uint16(0, 0, count, count), uint32(list.length, bodies.length), uint16(0))
}

/** A workbook with one sheet. @param rows - The XML of its rows */
export function workbook(rows: string, change = unchanged): Buffer {
  const files = {
    'xl/workbook.xml': '<workbook><workbookPr date1904="0"/><sheets><sheet name="a" r:id="r1"/></sheets></workbook>',
    'xl/_rels/workbook.xml.rels': '<Relationships><Relationship Id="r1" Target="s.xml"/></Relationships>',
    'xl/SharedStrings.xml': '<sst><si><t>R&amp;D &#65;</t></si><si><r><t>b</t></r><rPh><t>x</t></rPh></si></sst>',
    'xl/styles.xml':
      '<numFmt numFmtId="170" formatCode="[h]:mm"/><cellXfs><xf numFmtId="0"/><xf numFmtId="22"/><xf numFmtId="170"/></cellXfs>',
    'xl/s.xml': `<worksheet><sheetData>${rows}</sheetData></worksheet>`,
  }
  return zip(files, change)
}

/** A NumPy array. `descr` and `shape` are Python literals. */
export function npy(descr: string, shape: string, values: Buffer, change = unchanged, isByColumns = false): Buffer {
  const header = change(joined(`{'descr': ${descr}, 'fortran_order': ${isByColumns ? 'True' : 'False'}, 'shape': ${shape}, }\n`))
  return joined('\x93NUMPY\x02\0', uint32(header.length), header, values)
}

/** Changes the header of a safetensors file, and removes its checksum, as in a file of an older version. */
export function olderSafetensors(bytes: Uint8Array, change = unchanged): Buffer {
  const file = Buffer.from(bytes)
  const end = 8 + file.readUInt32LE()
  const header = change(Buffer.from(file.toString('utf8', 8, end).replace(/"tutti.crc32" :"\w+",?/, '')))
  return joined(uint32(header.length, 0), header, file.subarray(end))
}

/** A value of Thrift. A number is an i32, a bigint an i64, and an object a struct with its field numbers as keys. */
type Thrift = number | bigint | string | Thrift[] | { readonly [field: number]: Thrift }

export function varint(value: number): Buffer {
  return value < 128 ? Buffer.of(value) : joined(Buffer.of(128 + (value % 128)), varint(Math.floor(value / 128)))
}

const typeCodes: Readonly<Record<string, number>> = { number: 5, bigint: 6, string: 8, object: 12 }
const typeOf = (value: Thrift): number => (Array.isArray(value) ? 9 : typeCodes[typeof value]!)

function thrift(value: Thrift): Buffer {
  if (typeof value === 'string') return joined(varint(value.length), value)
  if (typeof value !== 'object') return varint(2 * Number(value))
  if (Array.isArray(value)) return joined(Buffer.of(16 * value.length + typeOf(value[0]!)), ...value.map(thrift))
  return joined(...Object.entries(value).flatMap(([field, each]) => [Buffer.of(typeOf(each)), thrift(Number(field)), thrift(each)]), '\0')
}

const parquetTypes = { int64: { 1: 2 }, double: { 1: 5 }, text: { 1: 6, 6: 0 }, decimal: { 1: 7, 2: 8, 6: 5, 7: 0, 8: 19 } }

/** A Parquet file with one column of each given type, which is also its name. Its eight rows alternate between two values. */
export function parquet(columns: Partial<Record<keyof typeof parquetTypes, Buffer>>, change = unchanged): Buffer {
  const page = (plain: Buffer, header: Record<number, Thrift>): Buffer => {
    const content = change(plain)
    const packed = gzipSync(content)
    return joined(change(thrift({ ...header, 2: content.length, 3: packed.length })), packed)
  }
  const [levels, indices] = [joined(uint32(2), Buffer.of(16, 1)), Buffer.of(1, 3, 0b1010_1010)]
  const schema: Thrift[] = [{ 4: 'table', 5: Object.keys(columns).length }]
  const chunks: Thrift[] = []
  let file = joined('PAR1')
  for (const [name, values] of Object.entries(columns)) {
    const type = parquetTypes[name as keyof typeof parquetTypes]
    const dictionary = page(values, { 1: 2, 7: { 1: 2, 2: 0 } })
    const pages = joined(dictionary, page(joined(levels, indices), { 1: 0, 5: { 1: 8, 2: 8, 3: 3, 4: 3 } }))
    const [start, size] = [BigInt(file.length), BigInt(pages.length)]
    schema.push({ ...type, 3: 1, 4: name })
    chunks.push({
      2: start,
      3: { 1: type[1], 2: [0, 8], 3: [name], 4: 2, 5: 8n, 6: size, 7: size, 9: start + BigInt(dictionary.length), 11: start },
    })
    file = joined(file, pages)
  }
  // The total of rows is 0, as some real writers leave it.
  const footer = change(thrift({ 1: 1, 2: schema, 3: 0n, 4: [{ 1: chunks, 2: BigInt(file.length), 3: 8n }] }))
  return joined(file, footer, uint32(footer.length), 'PAR1')
}
