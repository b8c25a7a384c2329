// Finds the profile's coordinator again after DHCP has given it another address on this machine's network.
import { type LanAddresses, readLanAddresses, searchLan } from '@drover/protocol/node'
import { profilePath, writeProfile } from '../client/profile.ts'
import type { Io } from '../io.ts'
import { fleetFolderOf, readLanInterface } from './known-fleet.ts'

/**
 * Searches the network of the interface through which the coordinator last answered, and updates the profile.
 * Resolves with true if the coordinator has moved. A coordinator that was reached through a router or by name
 * isn't searched for.
 */
export const followMovedCoordinator = async (
  io: Pick<Io, 'profile' | 'err'>,
  addresses: LanAddresses = readLanAddresses(),
): Promise<boolean> => {
  const profile = io.profile()
  const iface = readLanInterface(fleetFolderOf(profile)) ?? ''
  const ownCidr = addresses[iface]
  if (ownCidr === undefined || profile.urls !== undefined) return false
  io.err(`The coordinator isn't at ${profile.url}. Searching the network of ${iface} for its key …\n`)
  const url = await searchLan({ ...profile, ownCidr, signal: new AbortController().signal })
  if (url === null || url === profile.url) return false
  writeProfile({ ...profile, url })
  io.err(`It has moved to ${url}, which is now in ${profilePath()}.\n\n`)
  return true
}
