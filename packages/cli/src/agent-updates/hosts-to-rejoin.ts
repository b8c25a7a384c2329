import { nullOnCliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { readReleaseKey } from './release-key-file.ts'

/**
 * Returns the IDs of the hosts on which the join command would install a newer Drover agent, or pin this
 * machine's release key. It is empty for a coordinator that is too old to tell.
 */
export const findHostsToRejoin = async (io: Io): Promise<ReadonlySet<string>> => {
  const own = readReleaseKey()?.publicKey
  const hosts = (await io.client().call('agent-update.list', { query: {} }).catch(nullOnCliError)) ?? []
  return new Set(
    hosts
      .filter(({ state }) => !['newer', 'updating', 'other-arch'].includes(state))
      .filter(({ state, key }) => state !== 'current' || (own !== undefined && key !== own))
      .map(({ id }) => id),
  )
}
