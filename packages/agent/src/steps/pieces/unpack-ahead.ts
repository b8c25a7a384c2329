import { DROVER } from '@drover/protocol'
import type { HostWriter } from '../../host/host.ts'
import { type AbsolutePath, absolutePath, below } from '../../host/path.ts'
import { AT } from '../../host/read/k3s-marks.ts'
import { runAsUnit } from '../../host/run-as-unit.ts'

/** Where k3s unpacks itself at its first use. */
export const UNPACKED = below(AT.data, 'data')
/** Its link to what it unpacked last. */
export const CURRENT = below(UNPACKED, 'current')

/** A data folder of its own: in the real one it would also turn the links that the running k3s goes by. */
const AHEAD = below(AT.data, 'drover-next')
const WHOSE = absolutePath(DROVER.unpacked)

/** Takes away what was unpacked ahead. */
export const dropUnpacked = async (host: HostWriter): Promise<void> => {
  await host.files.remove(WHOSE)
  await host.files.removeTree(AHEAD)
}

/**
 * Has an upgrade that waits for its restart unpack itself meanwhile, which else is a good part of the time
 * that k3s is down. Where that fails it does so at its start, which tells why.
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

/** The links to the CNI plugins, but not in the place of a plugin that somebody has put there. */
const linkPlugins = async (host: HostWriter, to: AbsolutePath): Promise<void> => {
  for (const name of (await host.files.list(below(AHEAD, 'data', 'cni'))) ?? []) {
    const link = below(UNPACKED, 'cni', name)
    if (((await host.files.stat(link))?.kind ?? 'link') === 'link')
      await host.files.symlink(below(to, 'bin', 'cni'), link)
  }
}

/**
 * Puts what this binary has unpacked ahead where it looks for it, with the links that it makes when it
 * unpacks there. The folder comes last, as in k3s: until then a start of k3s does it all by itself.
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
