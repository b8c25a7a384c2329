// Finds the profile's coordinator again after DHCP has given it another address on this machine's network.
import { isIP } from 'node:net'
import { type LanAddresses, readLanAddresses, searchLan } from '@drover/protocol/node'
import { nullOnCliError } from '../cli-error.ts'
import { connectPinned } from '../client/connect.ts'
import { type Profile, profilePath, writeProfile } from '../client/profile.ts'
import { addressOf, urlOf } from '../client/urls.ts'
import type { Io } from '../io.ts'
import { fleetFolderOf, readKnownHosts, readLanInterface } from './known-fleet.ts'

/** A /24 takes one round of 2 s, because a user is waiting. */
const PARALLEL_PROBES = 256

const answersAt = async (profile: Profile, url: string): Promise<boolean> => {
  const connection = await connectPinned({ ...profile, url }, 3_000).catch(nullOnCliError)
  connection?.socket.destroy()
  return connection !== null
}

/** A name such as pi.local stops resolving on a VPN, or when Avahi renames its host. */
const findByKnownAddress = async (profile: Profile): Promise<string | null> => {
  const { ip: name, port } = addressOf(profile.url)
  const [address] =
    readKnownHosts(fleetFolderOf(profile)).find(({ hostname }) => hostname === name)?.addresses ?? []
  if (address === undefined || isIP(name) !== 0) return null
  const url = urlOf(address, port)
  if (!(await answersAt(profile, url))) return null
  // The coordinator may only have been starting. Its name survives a new lease, so it stays if it works.
  return (await answersAt(profile, profile.url)) ? profile.url : url
}

const findOnLan = async (
  io: Pick<Io, 'err'>,
  profile: Profile,
  addresses: LanAddresses,
): Promise<string | null> => {
  const iface = readLanInterface(fleetFolderOf(profile)) ?? ''
  const ownCidr = addresses[iface]
  if (ownCidr === undefined) return null
  io.err(
    `The coordinator doesn't answer at ${profile.url}. Looking for its new address on the local network (${iface}) …\n`,
  )
  return searchLan({ ...profile, ownCidr, parallel: PARALLEL_PROBES, signal: new AbortController().signal })
}

/**
 * Searches the network of the interface through which the coordinator last answered, and updates the profile.
 * Resolves with true if the coordinator was found. A coordinator that was reached by name is only tried at
 * its host's last address, and one behind a router isn't searched for.
 */
export const followMovedCoordinator = async (
  io: Pick<Io, 'profile' | 'err'>,
  addresses: LanAddresses = readLanAddresses(),
): Promise<boolean> => {
  const profile = io.profile()
  if (profile.urls !== undefined) return false
  const url = (await findByKnownAddress(profile)) ?? (await findOnLan(io, profile, addresses))
  if (url === null) return false
  if (url === profile.url) return true
  writeProfile({ ...profile, url })
  io.err(`It has moved to ${url}, which is now in ${profilePath()}.\n\n`)
  return true
}
