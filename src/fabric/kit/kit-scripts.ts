/**
 * The `sh` scripts that keep kits on a host. Several hosts and drivers may share the folder, and its file system may have no locks.
 *
 *     kit-HASH/          a complete kit; every process that uses it has a shared lock on its file `enter`
 *     kit-HASH/listed    a hash of the names, sizes and times of its files, which shows later damage
 *     part-XXXXXXXX/     a kit that is still arriving
 *     archive-STAMP.*    on a driver, the kit that it sends
 */
import { createReadStream, rmSync } from 'node:fs'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { cacheFolder } from '../../base/files/search-path.ts'
import { shellWord } from '../../base/text/shell-word.ts'
import type { HostShell } from '../hosts/host-shell.ts'
import type { Kit } from './build-kit.ts'

/** Maximum time to wait for another transfer into the same folder, in s. Its connection may be dead. */
const lockSeconds = 60
/** Maximum time to unpack or remove kits, in ms. Network file systems are slow with small files. */
const diskMs = 600_000

/** The folder that the user has chosen. It gets a subfolder, so that tutti never removes other files. */
function chosenFolder(): string | undefined {
  const given = process.env['TUTTI_KITS']
  return given ? join(given.replace(/^~(\/|$)/, ''), 'tutti-kits') : undefined
}

/** The driver keeps its archives in its cache, because the folder of `TUTTI_KITS` may exist only on the hosts. */
export const ownKitsFolder = (): string => resolve(homedir(), cacheFolder(), 'kits')

/** Sets `$kits`, which the other scripts need. A relative folder is below the home folder of each host. */
export function findKits(folder = chosenFolder()): string {
  if (folder === undefined) return `kits=\${XDG_CACHE_HOME:-$HOME/.cache}/tutti/kits`
  return `kits=${folder.startsWith('/') ? '' : '$HOME/'}${shellWord(folder)}`
}

export const enterKit = (folder: string): string => `export TUTTI_KIT=${shellWord(folder)}; . "$TUTTI_KIT/enter"`

/** The file `enter`. A worker reads it once more, because mpirun passes on the paths of the driver. */
export const enterScript = `exec 9<"$TUTTI_KIT/enter"
flock -sn 9 2>/dev/null
export PATH="$TUTTI_KIT/bin:$PATH" LD_LIBRARY_PATH="$TUTTI_KIT/lib\${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
export OPAL_PREFIX="$TUTTI_KIT" OPAL_LIBDIR="$TUTTI_KIT/lib" OPAL_PKGLIBDIR="$TUTTI_KIT/lib/openmpi" OPAL_SYSCONFDIR="$TUTTI_KIT/etc"
export OPAL_PKGDATADIR="$TUTTI_KIT/share/openmpi" PMIX_PKGDATADIR="$TUTTI_KIT/share/pmix" PRTE_PKGDATADIR="$TUTTI_KIT/share/prte"
export OMPI_MCA_mca_base_component_path="$TUTTI_KIT/lib/openmpi" PMIX_MCA_mca_base_component_path="$TUTTI_KIT/lib/pmix"
export HWLOC_PLUGINS_PATH="$TUTTI_KIT/lib/hwloc"
export TUTTI_MPI_NODE="$TUTTI_KIT/bin/node" TUTTI_MPI_ENTRY="$TUTTI_KIT/tutti/dist/fabric/mpi/process-entry.js"
[ ! -e "$TUTTI_KIT/lib/libdnnl.so" ] || export TUTTI_ONEDNN="$TUTTI_KIT/lib/libdnnl.so"
[ -w "$XDG_CACHE_HOME" ] || unset XDG_CACHE_HOME
`

const functions = `listing() { (cd "$1" && find . -type f ! -name listed -printf '%p %s %Ts\\n' | LC_ALL=C sort | sha256sum); }
is_whole() { [ -O "$1" ] && [ -s "$1/listed" ] && [ "$(listing "$1")" = "$(cat "$1/listed")" ]; }
in_use() { [ -e "$1/enter" ] || return; flock -xn -E 9 "$1/enter" true 2>/dev/null; [ $? = 9 ] || grep -qsF "$1/" /proc/[0-9]*/maps; }
remove() { rm -f "$1/listed"; rm -rf "$1"; }`

const sayIfWhole = ({ name }: Kit): string =>
  `${functions}\nif is_whole "$kits/${name}"; then touch "$kits/${name}"; say has ''; exec 8>&-; fi`

/** Whether the host has an undamaged copy of the kit. It then counts as recently used. */
export async function hasKit(shell: HostShell, kit: Kit): Promise<boolean> {
  return 'has' in (await shell.run(sayIfWhole(kit)))
}

/** Waits for other transfers, so that hosts with one home folder get only one copy. @returns whether the kit has arrived meanwhile */
export async function awaitKit(shell: HostShell, kit: Kit): Promise<boolean> {
  const script = `umask 077
mkdir -p "$kits" || exit
[ -O "$kits" ] || { echo 'a folder of another account' >&2; exit 1; }
exec 8>>"$kits/lock"
flock -w ${lockSeconds} 8 2>/dev/null
${sayIfWhole(kit)}`
  return 'has' in (await shell.run(script, { timeoutMs: 2000 * lockSeconds }))
}

/**
 * Call it after {@link awaitKit}. The kit gets its name only after its hash is verified and its programs have started. The host then keeps
 * the last two kits, and those in use.
 */
export async function sendKit(shell: HostShell, kit: Kit): Promise<void> {
  const script = `find "$kits" -maxdepth 1 -name 'part-*' -mmin +60 -exec rm -rf {} + 2>/dev/null
part=$(mktemp -d "$kits/part-XXXXXXXX") || exit
trap 'rm -rf "$part"' EXIT
trap 'exit 1' HUP INT TERM PIPE
head -c ${kit.archiveBytes} >"$part/archive" || exit 1
[ "$(sha256sum <"$part/archive")" = '${kit.sha256}  -' ] || { echo 'an archive with another SHA-256' >&2; exit 1; }
mkdir "$part/kit" && tar -xmzf - -C "$part/kit" <"$part/archive" || exit 1
(
  TUTTI_KIT=$part/kit
  . "$TUTTI_KIT/enter"
  "$TUTTI_MPI_NODE" --version || exit
  ! ldd "$TUTTI_KIT"/bin/* "$TUTTI_KIT"/lib/libmpi.so* "$TUTTI_KIT"/lib/libdnnl.so 2>&1 | grep '[^:] not found' >&2
) || exit 1
listing "$part/kit" >"$part/kit/listed" || exit 1
new=$kits/${kit.name}
if [ -e "$new" ] && ! is_whole "$new"; then remove "$new"; fi
mv -T "$part/kit" "$new" || is_whole "$new" || exit 1
rm -rf "$part"
for old in $(cd "$kits" && ls -td kit-* | grep -v ${kit.name} | tail -n +2); do in_use "$kits/$old" || remove "$kits/$old"; done
exec 8>&-`
  await shell.run(script, { input: createReadStream(kit.archive, { highWaterMark: 2 ** 18 }), timeoutMs: diskMs }).catch((error: Error) => {
    // The driver's copy may be the damaged one.
    if (error.message.includes('SHA-256')) rmSync(kit.archive, { force: true })
    throw error
  })
}

export interface RemovedKits {
  readonly folder: string
  readonly freedBytes: number
  /** The kits that stay, because a run uses them. */
  readonly numInUse: number
}

/** @param folder - Replaces the host's usual folder */
export async function removeKits(shell: HostShell, folder?: string): Promise<RemovedKits> {
  const script = `${findKits(folder)}
${functions}
say folder "$kits"
say before "$(du -sk "$kits" 2>/dev/null)"
used=0
for kit in "$kits"/kit-*; do
  if in_use "$kit"; then used=$((used + 1)); else remove "$kit" || exit 1; fi
done
rm -rf "$kits"/part-* "$kits"/archive-* "$kits/lock" || exit 1
rmdir "$kits" 2>/dev/null
say used $used
say after "$(du -sk "$kits" 2>/dev/null)"`
  const said = await shell.run(script, { timeoutMs: diskMs })
  const bytesOf = (name: string): number => 1024 * (Number.parseInt(said[name]!, 10) || 0)
  return { folder: said['folder']!, freedBytes: bytesOf('before') - bytesOf('after'), numInUse: Number(said['used']) }
}
