/** Parses the metadata in which `torch.onnx.export` describes the module. All of it is text that Python has printed. */
import type { Notes } from '../notes.ts'

/** A parameter, buffer or constant of the module. */
export interface ModuleTensor {
  /** Its name in the `state_dict`, and in the file. */
  readonly key: string
  readonly isParameter: boolean
  /** Whether the `state_dict` contains it. */
  readonly isPersistent: boolean
  /** Whether the forward pass changes it. */
  readonly isMutated: boolean
}

/** The tensors of the module, by the names that calls use for them. */
export type Signature = ReadonlyMap<string, ModuleTensor>

/** The call in PyTorch that a node is a part of. */
export interface Call {
  /** Such as `linear`. */
  readonly name: string
  /** The positional arguments, as text. */
  readonly args: readonly string[]
  /** The path of the module that made the call. */
  readonly module: string
  /** The classes of that module and of those around it. */
  readonly classes: string
}

/** Undefined if the file comes from another exporter. */
export function signatureOf(notes: Notes): Signature | undefined {
  const text = notes.get('pkg.torch.export.ExportedProgram.graph_signature')
  if (text === undefined || !/^\w+: USER_INPUT/m.test(text)) return undefined
  const mutated = new Set(Array.from(text.matchAll(/_MUTATION target='(.*)'/g), ([, key]) => key))
  const lines = text.matchAll(/^(\S+): (PARAMETER|BUFFER|CONSTANT_TENSOR) target='(.*)'( persistent=True)?/gm)
  return new Map(
    Array.from(lines, ([, name, kind, key = '', persistent]) => {
      const isParameter = kind === 'PARAMETER'
      return [`%${name}`, { key, isParameter, isPersistent: isParameter || persistent !== undefined, isMutated: mutated.has(key) }]
    }),
  )
}

export function callOf(notes: Notes | undefined): Call | undefined {
  const [, name, args] =
    /target=torch\.ops\.\w+\.(\w+)[\w.]*\]\(args = \((.*)\), kwargs/.exec(notes?.get('pkg.torch.onnx.fx_node') ?? '') ?? []
  if (name === undefined) return undefined
  return {
    name,
    args: args?.match(/\[[^\]]*\]|[^, ]+/g) ?? [],
    module: listOf(notes?.get('pkg.torch.onnx.name_scopes')).at(-2) ?? '',
    classes: notes?.get('pkg.torch.onnx.class_hierarchy') ?? '',
  }
}

/** The values from which the exporter's optimiser computed a stored tensor. */
export const sourcesOf = (notes: Notes | undefined): string[] => listOf(notes?.get('pkg.onnxscript.optimizer.folded_from'))

/** Whether the exporter's optimiser made a node from others. */
export const isRewritten = (notes: Notes): boolean => notes.has('pkg.onnxscript.rewriter.rule_name')

/** The keys of the module's tensors among the arguments of a call. */
export function keysIn(call: Call | undefined, signature: Signature): string[] {
  return (call?.args.join().match(/%[^,\]]+/g) ?? []).flatMap((name) => signature.get(name)?.key ?? [])
}

function listOf(text = ''): string[] {
  return Array.from(text.matchAll(/'([^']*)'/g), ([, item = '']) => item)
}
