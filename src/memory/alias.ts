/**
 * The one edge to native code under `memory/`: a plain `ArrayBuffer` over the bytes of a shared Wasm memory.
 * ONNX Runtime and other native callers refuse a SharedArrayBuffer; this buffer aliases the same pages, so that they work in place.
 * @packageDocumentation
 */
import { koffi } from './koffi.ts'

/** The buffers of this thread by address. As long as one is there, so is its memory, and no other has its address. */
const aliases = new Map<bigint, WeakRef<ArrayBuffer>>()

/**
 * A plain `ArrayBuffer` over all bytes of `memory`: the same one as long as somebody holds it, since each counts as memory of its own to the garbage collector.
 * The buffer keeps the memory alive (a view on freed pages would crash the process), so views stay valid as long as somebody holds them.
 * `Atomics` must not be used on it (only on `memory.buffer`), and it must never be posted to another thread, which would copy it.
 *
 * @param memory - Shared and never grown, at most 4 GiB.
 */
export function aliasOf(memory: WebAssembly.Memory): ArrayBuffer {
  const address = koffi.address(new Uint8Array(memory.buffer))
  const known = aliases.get(address)?.deref()
  if (known?.byteLength === memory.buffer.byteLength) return known
  const alias = koffi.view(address, memory.buffer.byteLength)
  Object.defineProperty(alias, 'owner', { value: memory })
  for (const [each, reference] of aliases) if (reference.deref() === undefined) aliases.delete(each)
  aliases.set(address, new WeakRef(alias))
  return alias
}
