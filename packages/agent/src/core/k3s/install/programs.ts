import { K3S_LAYOUT, type Role, uninstallScriptOf } from '@drover/protocol'
import { BIN_FOLDERS, type BinFolder, inBinFolder } from '@drover/protocol/systems'

/** The paths of k3s's binary, links and scripts on one host. */
export type K3sPrograms<Path extends string = string> = {
  readonly folder: BinFolder
  readonly binary: Path
  readonly nextBinary: Path
  readonly links: readonly Path[]
  readonly killall: Path
  readonly uninstall: Readonly<Record<Role, Path>>
}

export const k3sProgramsIn = (folder: BinFolder): K3sPrograms => ({
  folder,
  binary: inBinFolder(K3S_LAYOUT.binary, folder),
  nextBinary: inBinFolder(K3S_LAYOUT.nextBinary, folder),
  links: K3S_LAYOUT.links.map((link) => inBinFolder(link, folder)),
  killall: inBinFolder(K3S_LAYOUT.killall, folder),
  uninstall: {
    server: inBinFolder(uninstallScriptOf('server'), folder),
    agent: inBinFolder(uninstallScriptOf('agent'), folder),
  },
})

export const STANDARD_PROGRAMS = k3sProgramsIn(BIN_FOLDERS[0])

/** True for the path of the k3s binary in any folder that Drover supports. */
export const isK3sBinaryPath = (path: string): boolean =>
  BIN_FOLDERS.some((folder) => path === `${folder}/k3s`)

/**
 * Parses the release tag from `k3s --version` output (`k3s version v1.36.2+k3s1 (af977adf)`), or returns
 * null. k3s prints its own file name, so a staged binary reports `k3s-incoming` or `k3s-next`.
 */
export const parseK3sVersionOutput = (output: string): string | null =>
  /^k3s(?:-incoming|-next)? version (v\d\S*)(?: \([0-9a-f]+\))?\r?$/m.exec(output)?.[1] ?? null
