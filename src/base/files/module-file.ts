/** Whether a name has the ending of a TypeScript or JavaScript module. */
export const isModuleFile = (name: string): boolean => /\.[mc]?[jt]sx?$/.test(name)
