/** The folder of this package, with a slash at its end. On a host with a kit, it differs from the driver's. */
export const packageUrl = (): string => new URL('../../../', import.meta.url).href
