/**
 * The groups of `Map.groupBy`, in the order of their first items. Its own type allows an empty group, so about 50 callers that read
 * the first item would need an unchecked `!`.
 */
export function groupBy<T>(items: readonly T[], keyOf: (item: T) => unknown): [T, ...T[]][] {
  return [...Map.groupBy(items, keyOf).values()] as [T, ...T[]][]
}
