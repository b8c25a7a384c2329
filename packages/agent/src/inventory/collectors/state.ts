import { release } from 'node:os'
import { readdir } from 'node:fs/promises'
import { DROVER_LAYOUT, type HostStateSection } from '@drover/protocol'
import { REQUIRED_SYSCTLS } from '@drover/protocol/systems'
import {
  findPortConflicts,
  findUnmanagedK3sFiles,
  K3S_INSTALL_INDICATORS,
  type SocketOwner,
  socketsOnK3sPorts,
} from '../../core/inventory/conflicts.ts'
import { sysctlPath } from '../../core/linux/sysctl.ts'
import { K3S_KERNEL_MODULES, kernelModuleStates } from '../../core/inventory/kernel.ts'
import { type ListeningSocket, parseProcSockets } from '../../core/linux/proc.ts'
import { type CollectorContext, withTimeoutOrNull } from '../collector.ts'
import { existingPaths, readNumber, readText } from '../read-files.ts'
import { readK3sCertificates } from '../read-certificates.ts'
import { readDataDisk } from '../read-data-disk.ts'
import { readExistingK3s } from '../read-existing-k3s.ts'
import { findSocketOwners } from '../socket-owners.ts'
import { readHostTraits } from '../traits/index.ts'

/** The host queries needed to find out which process uses a port. */
type PortQueries = {
  readonly sockets: () => Promise<readonly ListeningSocket[]>
  readonly owners: (inodes: ReadonlySet<string>) => Promise<ReadonlyMap<string, SocketOwner>>
  /** Returns true if a k3s that Drover installed is running. */
  readonly ourK3sRuns: () => Promise<boolean>
}

/**
 * Lists the k3s ports that other processes use, formatted by {@link findPortConflicts}. Only sockets that are
 * still open after all queries count. Otherwise Drover's own k3s, exiting between queries, would look like a
 * conflict.
 */
export const readPortConflicts = async ({
  sockets,
  owners,
  ourK3sRuns,
}: PortQueries): Promise<readonly string[]> => {
  const before = socketsOnK3sPorts(await sockets())
  if (before.length === 0) return []
  const socketOwners = await owners(new Set(before.map(({ inode }) => inode)))
  const runs = await ourK3sRuns()
  const open = new Set((await sockets()).map(({ inode }) => inode))
  return findPortConflicts(
    before.filter(({ inode }) => open.has(inode)),
    socketOwners,
    runs,
  )
}

const FOLDER = 'net/ipv6/conf'
const MAX_INTERFACES = 32

/** Interfaces to skip. Each pod adds an interface, and pod interfaces get no router advertisements. */
const IGNORED_INTERFACES = /^(?:(?:all|default|lo)$|veth|cali|lxc|cni|flannel)/

/**
 * Reads `accept_ra` of the host's interfaces. The sysctl names use slashes as separators, because an
 * interface name may contain dots.
 */
const readAcceptRa = async (): Promise<readonly (readonly [sysctl: string, value: number])[]> => {
  const interfaces = await readdir(`/proc/sys/${FOLDER}`).catch(() => [])
  return Promise.all(
    interfaces
      .filter((name) => !IGNORED_INTERFACES.test(name))
      .slice(0, MAX_INTERFACES)
      .map((name) => `${FOLDER}/${name}/accept_ra`)
      .map(async (sysctl) => [sysctl, await readNumber(`/proc/sys/${sysctl}`)] as const),
  )
}

/**
 * The time limit for inspecting an unmanaged k3s. It is long because hashing the binary in a low-priority
 * process is slow on a busy host.
 */
const EXISTING_K3S_TIMEOUT_MS = 45_000

const MARKER_FILES = [DROVER_LAYOUT.installed, DROVER_LAYOUT.claim]

/** Collects cgroups, kernel modules, ports, any unmanaged k3s, sysctls and the data disk. */
export const collectHostState = async (tools: CollectorContext): Promise<HostStateSection> => {
  const markersBefore = await existingPaths(MARKER_FILES)
  const traces = await existingPaths(K3S_INSTALL_INDICATORS)
  // Check for Drover's install records both before and after looking for k3s's files, because an install or
  // uninstall may be running. Records are written before k3s is installed and deleted after it is removed, so
  // one check will see them.
  const isManaged = markersBefore.size > 0 || (await existingPaths(MARKER_FILES)).size > 0
  const unmanaged = findUnmanagedK3sFiles(traces, isManaged)
  const found =
    unmanaged.length === 0
      ? null
      : await withTimeoutOrNull(() => readExistingK3s(tools), EXISTING_K3S_TIMEOUT_MS)
  return {
    cgroup: (await existingPaths(['/sys/fs/cgroup/cgroup.controllers'])).size > 0 ? 'v2' : 'v1',
    modules: await readModules(),
    usedPorts: [...(await readPorts(tools, isManaged))],
    foreignK3s: [...unmanaged],
    kernel: await readKernel(),
    data: await readDataDisk(tools),
    traits: await readHostTraits(tools),
    certificates: await readK3sCertificates(tools),
    ...(found === null ? {} : { existing: found }),
  }
}

const readModules = async (): Promise<HostStateSection['modules']> => {
  const folder = `/lib/modules/${release()}`
  const [loaded, builtin, available] = await Promise.all(
    ['/proc/modules', `${folder}/modules.builtin`, `${folder}/modules.dep`].map((path) =>
      readText(path, 8_388_608),
    ),
  )
  return kernelModuleStates({
    loaded: loaded ?? null,
    builtin: builtin ?? null,
    available: available ?? null,
    existingPaths: await existingPaths(Object.values(K3S_KERNEL_MODULES)),
  })
}

const readSockets = async (): Promise<readonly ListeningSocket[]> => {
  const read = async (proto: 'tcp' | 'udp', file: string): Promise<readonly ListeningSocket[]> =>
    parseProcSockets(proto, (await readText(`/proc/net/${file}`, 16_777_216)) ?? '')
  const all = await Promise.all([
    read('tcp', 'tcp'),
    read('tcp', 'tcp6'),
    read('udp', 'udp'),
    read('udp', 'udp6'),
  ])
  return all.flat()
}

const readPorts = (tools: CollectorContext, isManaged: boolean): Promise<readonly string[]> =>
  readPortConflicts({
    sockets: readSockets,
    owners: (inodes) => findSocketOwners(inodes, isManaged),
    ourK3sRuns: async () => isManaged && (await ourK3sRuns(tools)),
  })

const FLANNEL = '/sys/class/net/flannel.1'

/**
 * Returns true if Drover's k3s may still hold ports: its unit has run since boot, or flannel's interface
 * exists. Containers keep running after the unit stops, and flannel's interface keeps its UDP port even after
 * systemd has forgotten the unit.
 */
const ourK3sRuns = async (tools: CollectorContext): Promise<boolean> => {
  if ((await existingPaths([FLANNEL])).size > 0) return true
  const units = await Promise.all([tools.host.units.state('k3s'), tools.host.units.state('k3s-agent')])
  return units.some((unit) => unit.invocation !== '')
}

const readKernel = async (): Promise<Record<string, number>> => {
  const pairs = await Promise.all(
    Object.keys(REQUIRED_SYSCTLS).map(async (name) => [name, await readNumber(sysctlPath(name))] as const),
  )
  return Object.fromEntries(
    [...pairs, ...(await readAcceptRa())].filter(([, value]) => Number.isSafeInteger(value)),
  )
}
