/** Reads the metadata of a graph, of its nodes and of its values. These fields are newer than the protobuf classes, which skip them. */
import { splitMessage } from '../../base/files/protobuf-fields.ts'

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
const contentsOf = (message: Uint8Array, field: number): Uint8Array[] => splitMessage(message, field)[0]
