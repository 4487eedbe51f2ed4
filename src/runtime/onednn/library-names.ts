import { readdirSync, readFileSync } from 'node:fs'

/** Where the library may be: version 3 before 2, system names before Homebrew's folder. */
export function* libraryNames(): Generator<string> {
  yield 'libdnnl.so.3'
  if (process.platform === 'linux') yield* minorNames([loaderCache(), ...libraryPath()])
  yield* ['libdnnl.so.2', 'libdnnl.3.dylib', 'libdnnl.2.dylib', '/opt/homebrew/lib/libdnnl.dylib', 'dnnl.dll']
}

/**
 * Names with a minor version that occur in texts, newest first. Debian's packages are named by it: `libdnnl3.6` has `libdnnl.so.3.6` and no
 * `libdnnl.so.3`.
 */
export function minorNames(texts: readonly string[]): string[] {
  const names = new Set(texts.flatMap((text) => text.match(/libdnnl\.so\.3(\.\d+)+/g) ?? []))
  return [...names].sort((a, b) => b.localeCompare(a, 'en', { numeric: true }))
}

/** What the system's loader finds by name. Its strings are plain text. */
function loaderCache(): string {
  try {
    return readFileSync('/etc/ld.so.cache', 'latin1')
  } catch {
    return ''
  }
}

/** The files in the folders where the loader looks first. */
function libraryPath(): string[] {
  return (process.env['LD_LIBRARY_PATH'] ?? '').split(':').flatMap((folder) => {
    try {
      return folder === '' ? [] : readdirSync(folder)
    } catch {
      return []
    }
  })
}
