// Keeps the advertised URLs current when DHCP gives this machine another address.
import { existsSync, readFileSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import {
  type LanAddresses,
  lanAddressesFor,
  lanInterfaceOf,
  parseJsonBytesAs,
  writeFileDurably,
} from '@drover/protocol/node'
import * as z from 'zod'
import { certifyUrls } from '../../failover/standby/known-coordinators.ts'
import { type DataDir, readSettings, type Settings } from '../../system/data-dir.ts'

/** This machine's addresses: all of them, and the main one of each private network. */
export type OwnAddresses = { readonly all: readonly string[]; readonly lan: LanAddresses }

/**
 * Maps each advertised address that this machine has had to its network interface. The public address of a
 * NAT is never on an interface, so it has no entry.
 */
const InterfacesSchema = z.record(z.string(), z.string())
type Interfaces = z.infer<typeof InterfacesSchema>

const readInterfaces = ({ advertisedInterfaces: path }: DataDir): Interfaces => {
  const read = existsSync(path) ? parseJsonBytesAs(InterfacesSchema, readFileSync(path)) : null
  return read?.ok === true ? read.value : {}
}

const ipOf = (cidr: string | undefined): string | undefined => cidr?.split('/')[0]
const hostOf = (url: string): string => new URL(url).hostname

/**
 * Updates the settings to the interfaces' current addresses. If an interface has no address, the settings
 * keep its old address.
 */
const withCurrentAddresses = (settings: Settings, known: Interfaces, own: OwnAddresses): Settings => {
  const current = (ip: string): string => {
    const iface = known[ip]
    if (iface === undefined || own.all.includes(ip)) return ip
    // A renamed interface is recognized by its subnet.
    const renamed = lanInterfaceOf(`https://${ip}`, lanAddressesFor(iface, own.lan))
    return ipOf(own.lan[renamed ?? iface]) ?? ip
  }
  const advertise = settings.advertise.map((url) => url.replace(hostOf(url), current(hostOf(url))))
  const listen = { ...settings.listen, host: current(settings.listen.host) }
  return { ...settings, listen, advertise: [...new Set(advertise)] }
}

const interfacesOf = ({ advertise }: Settings, known: Interfaces, { lan }: OwnAddresses): Interfaces =>
  Object.fromEntries(
    advertise.map(hostOf).flatMap((ip) => {
      const iface = Object.keys(lan).find((name) => ipOf(lan[name]) === ip) ?? known[ip]
      return iface === undefined ? [] : [[ip, iface]]
    }),
  )

/**
 * Replaces each advertised address that its interface has lost with that interface's new one. Returns the new
 * URLs, or null if none has changed. The TLS key stays, and so does the pin.
 */
export const followOwnAddress = async (
  dataDir: DataDir,
  own: OwnAddresses,
): Promise<readonly string[] | null> => {
  const before = readSettings(dataDir)
  const known = readInterfaces(dataDir)
  const settings = withCurrentAddresses(before, known, own)
  const hasMoved = !isDeepStrictEqual(settings.advertise.map(hostOf), before.advertise.map(hostOf))
  if (hasMoved) {
    await certifyUrls(dataDir, settings.advertise)
    writeFileDurably(dataDir.settings, `${JSON.stringify(settings, null, 2)}\n`)
  }
  const interfaces = interfacesOf(settings, known, own)
  if (!isDeepStrictEqual(interfaces, known))
    writeFileDurably(dataDir.advertisedInterfaces, `${JSON.stringify(interfaces)}\n`)
  return hasMoved ? settings.advertise : null
}
