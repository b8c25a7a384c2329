import { DROVER } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, below } from '../../host/path.ts'
import { AT } from '../../host/read/k3s-marks.ts'
import { runAsUnit } from '../../host/run-as-unit.ts'

/** The directory into which k3s unpacks itself on first use. */
export const UNPACKED = below(AT.data, 'data')
/** k3s's symlink to the release it unpacked last. */
export const CURRENT = below(UNPACKED, 'current')

/**
 * A separate data directory, because unpacking in the real one would also repoint the symlinks that the
 * running k3s uses.
 */
const AHEAD = below(AT.data, 'drover-next')
const WHOSE = absolutePath(DROVER.unpacked)

/** Removes the files unpacked in advance for an upgrade. */
export const dropUnpacked = async (host: HostWriter): Promise<void> => {
  await host.files.remove(WHOSE)
  await host.files.removeTree(AHEAD)
}

/**
 * Unpacks a staged k3s binary before its restart, because unpacking is a large part of the downtime. If this
 * fails, k3s unpacks at startup and reports the error then.
 */
export const unpackAhead = async (host: HostWriter, sha256: string): Promise<void> => {
  await dropUnpacked(host)
  try {
    await runAsUnit(host.tools, {
      unit: 'drover-k3s-unpack',
      options: ['--wait', '--collect', `--setenv=K3S_DATA_DIR=${AHEAD}`],
      properties: ['Nice=10', 'RuntimeMaxSec=300'],
      command: [AT.nextBinary, 'kubectl', 'version', '--client'],
    })
  } catch {
    return dropUnpacked(host)
  }
  if (await host.files.has(AHEAD)) await host.files.write(WHOSE, sha256, 0o644)
}

/** Repoints the CNI plugin symlinks, without replacing a plugin that the user installed. */
const linkPlugins = async (host: HostWriter, to: AbsolutePath): Promise<void> => {
  for (const name of (await host.files.list(below(AHEAD, 'data', 'cni'))) ?? []) {
    const link = below(UNPACKED, 'cni', name)
    if (((await host.files.stat(link))?.kind ?? 'link') === 'link')
      await host.files.symlink(below(to, 'bin', 'cni'), link)
  }
}

/**
 * Moves the files unpacked in advance to where k3s expects them, and creates the symlinks that k3s would. As
 * in k3s, the directory comes last; until it exists, k3s unpacks everything itself at startup.
 */
export const takeUnpacked = async (host: HostWriter, sha256: string): Promise<void> => {
  const name = (await host.files.readLink(below(AHEAD, 'data', 'current')))?.split('/').at(-1)
  if (
    name !== undefined &&
    (await host.files.text(WHOSE)) === sha256 &&
    !(await host.files.has(below(UNPACKED, name)))
  ) {
    const [to, before] = [below(UNPACKED, name), await host.files.readLink(CURRENT)]
    if (before !== null && before !== to) await host.files.symlink(before, below(UNPACKED, 'previous'))
    await host.files.symlink(to, CURRENT)
    await linkPlugins(host, to)
    await host.files.rename(below(AHEAD, 'data', name), to)
  }
  if (await host.files.has(AHEAD)) await dropUnpacked(host)
}
