/** Converts names in an ONNX file to layer and parameter names, which consist of letters, digits, - and _, separated by dots. */
import type { FileNode } from './proto.ts'

/** Whether the exporter generated the name, so that it carries no information about the layer. */
export function isAutomatic(name: string): boolean {
  return (
    /^$|^onnx::|^_?val_\d|^\d|^[/_]|^(constant|const|scalar|tensor|clone|lift)(_|$|\d)|_output_\d+$/i.test(name) &&
    !/^\d+\..*[a-z]/i.test(name)
  )
}

/** `/features/0/Conv` → `features.0.Conv`. Invalid characters become `_`. */
export function usableName(name: string): string {
  const parts = name
    .replace(/:\d+$/, '')
    .split(/[/.:]+/)
    .map((part) => part.replaceAll(/[^\w-]/g, '_'))
    .filter((part) => part !== '')
  return parts.join('.')
}

/**
 * The module path of a node. Exporters write the full path of each enclosing module, and then the operator: `/layer1/layer1.0/conv1/Conv`
 * gives `layer1.0.conv1`.
 * @param withOperator - Whether to keep the operator at the end
 */
export function pathOf({ name }: FileNode, withOperator: boolean): string {
  if (!name.startsWith('/')) return withOperator ? usableName(name.replace(/^node_/, '')) : ''
  const parts = name.split('/').filter((part) => part !== '')
  const kept = withOperator ? parts : parts.slice(0, -1)
  const path: string[] = []
  for (const part of kept) {
    const last = path.at(-1)
    if (last !== undefined && (part === last || part.startsWith(`${last}.`))) path.pop()
    path.push(part)
  }
  return usableName(path.join('.'))
}

/** Removes the last component: `layer1.0.conv1.weight` → `layer1.0.conv1`. Returns '' if there is only one component. */
export function layerOfParameter(name: string): string {
  const usable = usableName(name)
  return usable.includes('.') ? usable.slice(0, usable.lastIndexOf('.')) : ''
}

/** Appends a number to `name` if it is in `taken`. Adds the result to `taken` and returns it. */
export function uniqueName(name: string, taken: Set<string>): string {
  let free = name
  for (let n = 2; taken.has(free); n++) free = `${name}-${n}`
  taken.add(free)
  return free
}
