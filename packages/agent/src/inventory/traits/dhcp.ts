import { parseDhcpRanges } from '../../core/inventory/dhcp-ranges.ts'
import { absolutePath, joinPath } from '../../host/path.ts'
import type { CollectorContext } from '../collector.ts'

type Host = CollectorContext['host']

/** The unit names and config paths (files or folders) of known DHCP servers. */
const SERVERS = [
  {
    units: ['dnsmasq', 'pihole-FTL'],
    at: ['/etc/dnsmasq.conf', '/etc/dnsmasq.d', '/etc/pihole/dnsmasq.conf'],
  },
  { units: ['isc-dhcp-server', 'dhcpd'], at: ['/etc/dhcp/dhcpd.conf'] },
  { units: ['kea-dhcp4-server', 'kea-dhcp4'], at: ['/etc/kea/kea-dhcp4.conf'] },
] as const

const rangesAt = async ({ files }: Host, configPath: string): Promise<readonly string[]> => {
  const path = absolutePath(configPath)
  const names = (await files.stat(path))?.kind === 'folder' ? await files.list(path) : null
  const paths = names?.map((name) => joinPath(path, name)) ?? [path]
  const texts = await Promise.all(paths.map((one) => files.text(one).catch(() => null)))
  return texts.flatMap((text) => parseDhcpRanges(text ?? ''))
}

/** Returns the address ranges of DHCP servers running on this host, or null if there are none. */
export const readDhcpRanges = async ({ host }: CollectorContext): Promise<string[] | null> => {
  const found: string[] = []
  for (const { units, at } of SERVERS) {
    const ranges = (await Promise.all(at.map((configPath) => rangesAt(host, configPath)))).flat()
    const states = ranges.length === 0 ? [] : await Promise.all(units.map((unit) => host.units.state(unit)))
    if (states.some(({ active }) => active === 'active')) found.push(...ranges)
  }
  return found.length === 0 ? null : [...new Set(found)].slice(0, 32)
}
