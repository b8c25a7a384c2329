import type { HostTraits } from '@drover/protocol'
import { MIB } from '../../core/disk-space.ts'
import { absolutePath } from '../../host/path.ts'
import { readInitiatorName } from '../../host/read/iscsi.ts'
import type { CollectorContext } from '../collector.ts'
import { existingPaths } from '../existing-paths.ts'

const NFS_MOUNT_HELPERS = ['/sbin/mount.nfs', '/usr/sbin/mount.nfs']
const DATA_FOLDER = absolutePath('/var/lib/longhorn')

/** Checks the host services and disk space that Longhorn needs, and multipathd, which interferes with it. */
export const readLonghornPrerequisites = async ({
  host,
}: CollectorContext): Promise<NonNullable<HostTraits['volumeTools']>> => {
  const runs = async (unit: string): Promise<boolean> => (await host.units.state(unit)).active === 'active'
  return {
    iscsid: await runs('iscsid.service'),
    nfs: (await existingPaths(NFS_MOUNT_HELPERS)).size > 0,
    multipathd: await runs('multipathd.service'),
    freeMb: Math.floor((await host.files.freeBytes(DATA_FOLDER)) / MIB),
    sizeMb: Math.floor((await host.files.diskBytes(DATA_FOLDER)) / MIB),
    encryption:
      (await host.tools.which('cryptsetup')) !== null && (await host.tools.which('dmsetup')) !== null,
    initiator: await readInitiatorName(host),
  }
}
