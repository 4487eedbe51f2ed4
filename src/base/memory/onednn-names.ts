import { readdirSync, readFileSync } from 'node:fs'

/** The library names to try, in order: version 3 before 2, and system names before Homebrew's folder. */
export function* libraryNames(): Generator<string> {
  yield 'libdnnl.so.3'
  if (process.platform === 'linux') yield* minorNames([loaderCache(), ...libraryPath()])
  yield* ['libdnnl.so.2', 'libdnnl.3.dylib', 'libdnnl.2.dylib', '/opt/homebrew/lib/libdnnl.dylib', 'dnnl.dll']
}

/**
 * Finds library names with a minor version in `texts`, newest first. Debian's package `libdnnl3.6` has only `libdnnl.so.3.6`, not
 * `libdnnl.so.3`.
 */
export function minorNames(texts: readonly string[]): string[] {
  const names = new Set(texts.flatMap((text) => text.match(/libdnnl\.so\.3(\.\d+)+/g) ?? []))
  return [...names].sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))
}

/** The content of the dynamic loader's cache, which contains the library names as plain text. */
function loaderCache(): string {
  try {
    return readFileSync('/etc/ld.so.cache', 'latin1')
  } catch {
    return ''
  }
}

/** The file names in the folders of `LD_LIBRARY_PATH`. */
function libraryPath(): string[] {
  return (process.env['LD_LIBRARY_PATH'] ?? '').split(':').flatMap((folder) => {
    try {
      return folder === '' ? [] : readdirSync(folder)
    } catch {
      return []
    }
  })
}
