import { hostname } from 'node:os'
import { createHash } from 'node:crypto'
import { closeSync, existsSync, openSync, readdirSync, readFileSync, readSync } from 'node:fs'
import { AGENT_CAPABILITY, encodeCapabilityLevel, TO_AGENT_SCHEMAS } from '@drover/protocol'
import type { HelloFacts, MachineIdentity } from '@drover/protocol/wire'
import type { BootInfo } from '../state/boot-count.ts'

/**
 * Hashes that distinguish this machine without revealing its identifiers: machine-id, the board's UUID, and
 * the sorted permanent MACs (in a container, the MAC of the first Ethernet link). A hash is null if the host
 * lacks that identifier. `root` is empty on a real host.
 */
export const readMachineHashes = (root = ''): MachineIdentity => ({
  machineId: identifierHashOf('machine-id', readTrimmed(`${root}/etc/machine-id`)),
  productUuid: identifierHashOf(
    'product-uuid',
    readTrimmed(`${root}/sys/class/dmi/id/product_uuid`).toLowerCase(),
  ),
  macs: identifierHashOf('macs', permanentMacs(`${root}/sys/class/net`).join(' ')),
})

const identifierHashOf = (what: string, value: string): string | null =>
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

const CHUNK_BYTES = 65_536

/**
 * Returns a file's SHA-256 as hex, or null if it can't be read. Reads in small chunks to avoid creating
 * garbage.
 */
const fileDigest = (path: string): string | null => {
  const hash = createHash('sha256')
  const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
  let file = -1
  try {
    file = openSync(path, 'r')
    for (let read = readSync(file, buffer); read > 0; read = readSync(file, buffer))
      hash.update(buffer.subarray(0, read))
    return hash.digest('hex')
  } catch {
    return null
  } finally {
    if (file >= 0) closeSync(file)
  }
}

/** Inputs of the HELLO message: values fixed for the life of the process, and getters for the rest. */
export type HelloFactSources = {
  readonly version: string
  readonly bundle: string
  readonly policy: string
  readonly boot: BootInfo
  readonly journalHead: () => Promise<HelloFacts['journalHead']>
  readonly maxEpochSeen: () => Promise<number>
}

/**
 * Returns a reader of the host details sent in the handshake's HELLO message. It is called for each
 * connection, because the policy file, the step journal and the hardware can change.
 */
export const createHelloFactsReader = (sources: HelloFactSources): (() => Promise<HelloFacts>) => {
  const bundleSha256 = fileDigest(sources.bundle)
  return async () => ({
    agentVersion: sources.version,
    bundleSha256,
    policyDigest: fileDigest(sources.policy),
    bootId: sources.boot.bootId,
    bootCount: sources.boot.count,
    journalHead: await sources.journalHead(),
    maxEpochSeen: await sources.maxEpochSeen(),
    sealSerial: 0,
    successionSerial: 0,
    machine: readMachineHashes(),
    hostname: sanitizeHostname(hostname()),
    takes: [...Object.keys(TO_AGENT_SCHEMAS), encodeCapabilityLevel(AGENT_CAPABILITY)],
  })
}

/** Makes a hostname valid for HELLO. Invalid characters become dashes, and an empty result becomes `host`. */
export const sanitizeHostname = (name: string): string => {
  const clean = name
    .replaceAll(/[^A-Za-z0-9.-]/g, '-')
    .replace(/^[.-]+/, '')
    .slice(0, 253)
  return clean.replace(/[.-]+$/, '') || 'host'
}
