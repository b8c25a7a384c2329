import { CliError } from '../cli-error.ts'
import type { Profile } from '../client/profile.ts'
import { fleetFolderOf, type KnownHost, readKnownHosts } from '../direct/known-fleet.ts'
import type { Destination } from '../ssh/destination.ts'
import { HostKeyChangedError } from '../ssh/ssh-errors.ts'
import { reachHosts, type SshHost } from '../up/check-hosts.ts'
import type { Session } from '../up/session.ts'

/** Returns the hosts that `drover up` or `drover add host` enrolled from this machine. */
export const knownHostsOf = (profile: Profile | null): readonly KnownHost[] =>
  profile === null ? [] : readKnownHosts(fleetFolderOf(profile))

/** Connects to the hosts that can be reached, and names the others. */
export const reachSurvivors = async (
  session: Session,
  all: readonly Destination[],
): Promise<readonly SshHost[]> => {
  const results = await reachHosts(session, all, { awaitsBareHosts: false })
  for (const result of results) {
    if (result instanceof CliError) session.progress.print(`  ${result.message}`)
    if (result instanceof HostKeyChangedError) session.progress.print(`    ${result.remedy}`)
  }
  return results.filter((result): result is SshHost => !(result instanceof CliError))
}
