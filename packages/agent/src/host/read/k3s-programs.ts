import { inBinFolder } from '@drover/protocol/systems'
import { type K3sPrograms, k3sProgramsIn } from '../../core/k3s/install/programs.ts'
import type { HostReader } from '../host.ts'
import type { AbsolutePath } from '../path.ts'

/** Returns where this host has k3s's programs, or would get them. The script decides if the binary is gone. */
export const k3sPrograms = ({ files }: Pick<HostReader, 'files'>): K3sPrograms<AbsolutePath> =>
  k3sProgramsIn(files.binFolder(['k3s', 'k3s-killall.sh'])) as K3sPrograms<AbsolutePath>

/** Converts standard paths, among them those of k3s's programs, to this host's. */
export const onHost = (host: Pick<HostReader, 'files'>, paths: readonly string[]): readonly string[] => {
  const { folder } = k3sPrograms(host)
  return paths.map((path) => inBinFolder(path, folder))
}
