/** Reads the metadata of a graph, of its nodes and of its values. These fields are newer than the protobuf classes, which skip them. */

/** The metadata of one message, by key. */
export type Notes = ReadonlyMap<string, string>

/** The numbers of the protobuf fields. */
const fields = { graph: 7, graphNotes: 16, node: 1, nodeNotes: 9, value: 13, valueNotes: 4 }

const sources = new WeakMap<object, Uint8Array>()

/** Remembers the bytes that a graph was decoded from. They need not contain its stored tensors. */
export function keepNotes(graph: object, bytes: Uint8Array): void {
  sources.set(graph, bytes)
}

/** The bytes of the graph in those of a file. */
export const graphBytes = (file: Uint8Array): Uint8Array => contentsOf(file, fields.graph).at(-1) ?? new Uint8Array()

/** The lists are in the order of `node` and `valueInfo`. */
export function notesOf(graph: object): { readonly own: Notes; readonly nodes: readonly Notes[]; readonly values: readonly Notes[] } {
  const bytes = sources.get(graph) ?? new Uint8Array()
  return {
    own: entriesOf(bytes, fields.graphNotes),
    nodes: contentsOf(bytes, fields.node).map((node) => entriesOf(node, fields.nodeNotes)),
    values: contentsOf(bytes, fields.value).map((value) => entriesOf(value, fields.valueNotes)),
  }
}

const decoder = new TextDecoder()

function entriesOf(message: Uint8Array, field: number): Notes {
  const text = (entry: Uint8Array, part: number): string => decoder.decode(contentsOf(entry, part)[0])
  return new Map(contentsOf(message, field).map((entry) => [text(entry, 1), text(entry, 2)]))
}

/** The contents of a repeated field of messages or strings. */
function contentsOf(message: Uint8Array, field: number): Uint8Array[] {
  const found: Uint8Array[] = []
  let at = 0
  const varint = (): number => {
    let value = 0
    for (let unit = 1; at < message.length; unit *= 128) {
      const byte = message[at++]!
      value += (byte & 127) * unit
      if (byte < 128) break
    }
    return value
  }
  while (at < message.length) {
    const tag = varint()
    const wireType = tag % 8
    if (wireType === 0) varint()
    const length = wireType === 2 ? varint() : wireType === 1 ? 8 : wireType === 5 ? 4 : 0
    if (tag === 8 * field + 2) found.push(message.subarray(at, at + length))
    at += length
  }
  return found
}
