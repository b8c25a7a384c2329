import { spawnSync } from 'node:child_process'
import { accessSync, constants, existsSync, statfsSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { cgroupHierarchies } from './cgroups.ts'
import { labsRootFolder } from './paths.ts'

/** A lab requirement that this machine doesn't meet, and how to fix it. */
export interface MissingRequirement {
  readonly what: string
  readonly how: string
}

/** The commands that a lab needs on this machine, by the Debian package that provides them. */
const COMMANDS_BY_PACKAGE: Readonly<Record<string, readonly string[]>> = {
  'systemd-container': ['systemd-nspawn'],
  debootstrap: ['debootstrap'],
  iproute2: ['ip'],
  nftables: ['nft'],
  'util-linux': ['nsenter', 'unshare', 'flock'],
  mount: ['mount', 'umount'],
}

// See statfs(2).
const OVERLAYFS_MAGIC = 0x79_4c_76_30

/** Lists the lab requirements that this machine doesn't meet. Empty if labs can run. */
export function missingLabRequirements(): MissingRequirement[] {
  if (process.platform !== 'linux') return [{ what: 'Linux', how: 'run it on a Linux machine' }]
  const rights = missingRights()
  return [...missingCommands(), ...rights, ...(rights.length === 0 ? missingOfMachine() : [])]
}

function missingCommands(): MissingRequirement[] {
  return Object.entries(COMMANDS_BY_PACKAGE).flatMap(([aptPackage, commands]) => {
    const absent = commands.filter((command) => !isOnPath(command))
    return absent.length === 0 ? [] : [{ what: absent.join(', '), how: `apt-get install ${aptPackage}` }]
  })
}

function missingRights(): MissingRequirement[] {
  if (process.getuid?.() !== 0) return [{ what: 'root', how: 'run it as root, e.g. with sudo' }]
  if (spawnSync('unshare', ['--mount', '--net', 'true']).status === 0) return []
  return [{ what: 'CAP_SYS_ADMIN', how: 'run it on the machine itself or in a privileged container' }]
}

function missingOfMachine(): MissingRequirement[] {
  const missing: MissingRequirement[] = []
  if (!existsSync('/sys/fs/cgroup') || cgroupHierarchies().length === 0) {
    missing.push({ what: 'control groups', how: 'mount /sys/fs/cgroup writable' })
  }
  if (statfsSync(nearestExisting(labsRootFolder())).type === OVERLAYFS_MAGIC) {
    missing.push({
      what: `a real file system at ${labsRootFolder()}`,
      how: 'set DROVER_LAB_DIR to a folder on ext4 or xfs',
    })
  }
  return missing
}

function isOnPath(command: string): boolean {
  return (process.env['PATH'] ?? '').split(':').some((folder) => {
    try {
      accessSync(join(folder, command), constants.X_OK)
      return true
    } catch {
      return false
    }
  })
}

function nearestExisting(folder: string): string {
  return existsSync(folder) ? folder : nearestExisting(dirname(folder))
}
