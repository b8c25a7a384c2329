import { lookup } from 'node:dns/promises'
import { hostname } from 'node:os'
import type { HostTraits } from '@drover/protocol'
import { OTHER_KUBERNETES } from '@drover/protocol/systems'
import { blacklistsLonghorn } from '../../core/inventory/multipath.ts'
import type { CollectorContext } from '../collector.ts'
import { existingPaths } from '../read-files.ts'
import { hasK3sSelinuxPolicy, readSelinuxMode } from '../../host/read/selinux.ts'
import { fileSourceOf } from '../../host/read/k3s-settings.ts'
import { parseDhcpRanges } from '../../core/inventory/dhcp-ranges.ts'
import { absolutePath, joinPath } from '../../host/path.ts'
import { MIB } from '../../core/disk-space.ts'
import { readInitiatorName } from '../../host/read/iscsi.ts'

export const readSelinux = async ({
  host,
}: CollectorContext): Promise<NonNullable<HostTraits['selinux']>> => ({
  enforcing: (await readSelinuxMode(host)) === 'enforcing',
  policy: await hasK3sSelinuxPolicy(host),
})

export const readNmCloudSetupUnits = async ({ host }: CollectorContext): Promise<string[]> => {
  const names = ['nm-cloud-setup.service', 'nm-cloud-setup.timer']
  const units = await Promise.all(names.map((name) => host.units.state(name)))
  return names.filter((_, at) => units[at]?.enabled === true || units[at]?.active === 'active')
}

export const readHostname = async (): Promise<NonNullable<HostTraits['hostname']>> => {
  const name = hostname()
  const resolves = await lookup(name).then(
    () => true,
    () => false,
  )
  return { name: name.slice(0, 253), resolves }
}

export const findOtherKubernetesInstalls = async (): Promise<string[]> => [
  ...(await existingPaths([...OTHER_KUBERNETES.keys()])),
]

/** Reads the folders whose programs fapolicyd allows to everybody. Null unless it runs and enforces. */
export const readFapolicyd = async ({
  host,
}: CollectorContext): Promise<NonNullable<HostTraits['fapolicyd']> | null> => {
  if ((await host.units.state('fapolicyd')).active !== 'active') return null
  const files = fileSourceOf(host)
  if (/^permissive *= *1/m.test(await files.text('/etc/fapolicyd/fapolicyd.conf'))) return null
  const texts = await Promise.all(
    ['compiled', 'fapolicyd'].map((name) => files.text(`/etc/fapolicyd/${name}.rules`)),
  )
  const rules = texts.join('\n').matchAll(/^allow\w* +perm=any +all +: +dir=(\S{1,200}) *$/gm)
  return { allowed: [...rules].flatMap(([, folders = '']) => folders.split(',')).slice(0, 64) }
}

type Host = CollectorContext['host']

/** The unit names and config paths (files or folders) of known DHCP servers. */
const DHCP_SERVERS = [
  {
    units: ['dnsmasq', 'pihole-FTL'],
    at: ['/etc/dnsmasq.conf', '/etc/dnsmasq.d', '/etc/pihole/dnsmasq.conf'],
  },
  { units: ['isc-dhcp-server', 'dhcpd'], at: ['/etc/dhcp/dhcpd.conf'] },
  { units: ['kea-dhcp4-server', 'kea-dhcp4'], at: ['/etc/kea/kea-dhcp4.conf'] },
] as const

const readRangesFromConfig = async ({ files }: Host, configPath: string): Promise<readonly string[]> => {
  const path = absolutePath(configPath)
  const names = (await files.stat(path))?.kind === 'folder' ? await files.list(path) : null
  const paths = names?.map((name) => joinPath(path, name)) ?? [path]
  const texts = await Promise.all(paths.map((one) => files.text(one).catch(() => null)))
  return texts.flatMap((text) => parseDhcpRanges(text ?? ''))
}

/** Returns the address ranges of DHCP servers running on this host, or null if there are none. */
export const readDhcpRanges = async ({ host }: CollectorContext): Promise<string[] | null> => {
  const found: string[] = []
  for (const { units, at } of DHCP_SERVERS) {
    const ranges = (await Promise.all(at.map((configPath) => readRangesFromConfig(host, configPath)))).flat()
    const states = ranges.length === 0 ? [] : await Promise.all(units.map((unit) => host.units.state(unit)))
    if (states.some(({ active }) => active === 'active')) found.push(...ranges)
  }
  return found.length === 0 ? null : [...new Set(found)].slice(0, 32)
}

const NFS_MOUNT_HELPERS = ['/sbin/mount.nfs', '/usr/sbin/mount.nfs']
const LONGHORN_FOLDER = absolutePath('/var/lib/longhorn')

const MULTIPATH_FOLDER = '/etc/multipath/conf.d'

const isLonghornBlacklisted = async ({ files }: CollectorContext['host']): Promise<boolean> => {
  const names = ((await files.list(absolutePath(MULTIPATH_FOLDER))) ?? []).filter((name) =>
    name.endsWith('.conf'),
  )
  const paths = ['/etc/multipath.conf', ...names.map((name) => `${MULTIPATH_FOLDER}/${name}`)]
  const texts = await Promise.all(paths.map((path) => files.text(absolutePath(path)).catch(() => null)))
  return texts.some((text) => blacklistsLonghorn(text ?? ''))
}

/** Checks the host services and disk space that Longhorn needs, and multipathd, which interferes with it. */
export const readLonghornPrerequisites = async ({
  host,
}: CollectorContext): Promise<NonNullable<HostTraits['volumeTools']>> => {
  const runs = async (unit: string): Promise<boolean> => (await host.units.state(unit)).active === 'active'
  return {
    iscsid: await runs('iscsid.service'),
    nfs: (await existingPaths(NFS_MOUNT_HELPERS)).size > 0,
    multipathd: (await runs('multipathd.service')) && !(await isLonghornBlacklisted(host)),
    freeMb: Math.floor((await host.files.freeBytes(LONGHORN_FOLDER)) / MIB),
    sizeMb: Math.floor((await host.files.diskBytes(LONGHORN_FOLDER)) / MIB),
    encryption:
      (await host.tools.which('cryptsetup')) !== null && (await host.tools.which('dmsetup')) !== null,
    initiator: await readInitiatorName(host),
  }
}
