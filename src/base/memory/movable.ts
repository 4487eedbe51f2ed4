/** Buffers that a worker no longer reads after it has returned them. They move to the driver without a copy. */
export const movable = new WeakSet<ArrayBufferLike>()
