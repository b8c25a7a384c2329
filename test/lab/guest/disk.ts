import { readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runOrThrow } from '../command.ts'
import { unmountAll } from '../teardown.ts'
import { bootFilesOf, type GuestSpec, labelForSelinux } from './image.ts'

const DISK_SIZE = '20G'
/** Apart from root's own `authorized_keys`, which tests replace. */
const LAB_KEYS = '/etc/ssh/lab_keys'

/** Turns the prepared root in a host's folder into a guest's disk, with a key for the lab's own logins. */
export async function createGuestDisk(folder: string, image: string, guest: GuestSpec): Promise<void> {
  const root = join(folder, 'root')
  // The guest's own ssh-keygen may be for another architecture.
  for (const key of [join(folder, 'key'), join(root, 'etc/ssh/ssh_host_ed25519_key')])
    await runOrThrow(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', key])
  writeFileSync(join(root, LAB_KEYS), readFileSync(join(folder, 'key.pub')))
  writeFileSync(
    join(root, 'etc/ssh/sshd_config.d/lab.conf'),
    `AuthorizedKeysFile .ssh/authorized_keys ${LAB_KEYS}\nMaxSessions 100\n`,
  )
  if (guest.selinux === true) await labelForSelinux(root, ['/etc', '/usr/lib/systemd', '/var'])
  await runOrThrow(
    ['mkfs.ext4', '-q', '-E', 'assume_storage_prezeroed=1', '-d', root, join(folder, 'disk'), DISK_SIZE],
    {
      timeoutMs: 600_000,
    },
  )
  // mkfs copies no attributes to the root folder, and SELinux denies every path below one without a label.
  const label = 'ea_set / security.selinux system_u:object_r:root_t:s0'
  if (guest.selinux === true) await runOrThrow(['debugfs', '-w', '-R', label, join(folder, 'disk')])
  await unmountAll(root)
  for (const [name, path] of Object.entries(bootFilesOf(image))) symlinkSync(path, join(folder, name))
}
