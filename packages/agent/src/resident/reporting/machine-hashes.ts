import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, existsSync } from 'node:fs'
import type { MachineIdentity } from '@drover/protocol/wire'

/**
 * Hashes that distinguish this machine without revealing its identifiers: machine-id, the board's UUID, and
 * the sorted permanent MACs (in a container, the MAC of the first Ethernet link). A hash is null if the host
 * lacks that identifier. `root` is empty on a real host.
 */
export const readMachineHashes = (root = ''): MachineIdentity => ({
  machineId: hashOf('machine-id', readTrimmed(`${root}/etc/machine-id`)),
  productUuid: hashOf('product-uuid', readTrimmed(`${root}/sys/class/dmi/id/product_uuid`).toLowerCase()),
  macs: hashOf('macs', permanentMacs(`${root}/sys/class/net`).join(' ')),
})

const hashOf = (what: string, value: string): string | null =>
  value === '' ? null : createHash('sha256').update(`drover1 ${what}\0${value}`).digest('hex')

const readTrimmed = (path: string): string => {
  try {
    return readFileSync(path, 'utf8').trim()
  } catch {
    return ''
  }
}

const permanentMacs = (folder: string): readonly string[] => {
  const names = existsSync(folder) ? readdirSync(folder) : []
  const links = names.map((name) => `${folder}/${name}`).filter((link) => readTrimmed(`${link}/type`) === '1')
  const hardware = links.filter((link) => existsSync(`${link}/device`)).flatMap(permanentMac)
  return hardware.length > 0 ? hardware.toSorted() : firstMac(links)
}

/**
 * Returns an interface's permanent MAC, if it has one. A bond member shows the bond's address, so its own is
 * read from `perm_hwaddr`. Random or manually set addresses are skipped, because they don't identify a
 * machine.
 */
const permanentMac = (link: string): readonly string[] => {
  const inBond = readTrimmed(`${link}/bonding_slave/perm_hwaddr`)
  if (inBond !== '') return [inBond]
  return readTrimmed(`${link}/addr_assign_type`) === '0' ? [readTrimmed(`${link}/address`)] : []
}

const firstMac = (links: readonly string[]): readonly string[] => {
  const ranked = links
    .map((link) => ({ link, index: Number(readTrimmed(`${link}/ifindex`)) }))
    .toSorted((a, b) => a.index - b.index)
  const first = ranked[0]
  return first === undefined ? [] : [readTrimmed(`${first.link}/address`)]
}
