import { asProblem, CliError, nullOnCliError } from '../cli-error.ts'
import { UnreachableError } from '../client/connect.ts'
import { type Profile, writeProfile } from '../client/profile.ts'
import { type Destination, parseDestination } from '../ssh/destination.ts'
import { createShell } from '../ssh/remote-shell.ts'
import { ForwardingRefusedError } from '../ssh/ssh-errors.ts'
import type { SshHost } from '../up/check-hosts.ts'
import { readHostFacts } from '../up/host-facts.ts'
import { type Coordinator, currentProfile, logInAsRoot, placeOf, startAndReach } from '../up/login.ts'
import type { Session } from '../up/session.ts'
import { knownHostsOf, reachSurvivors } from './known-hosts.ts'
import { leaveOutHosts, suggestLeavingOut } from './leave-out-hosts.ts'
import { refillCache } from './refill-cache.ts'
import { restoreNewest, type RestoreOptions } from './restore-newest.ts'

/** `backup` is null if the coordinator only had to be started or found. */
export type Recovered = {
  readonly coordinator: Coordinator
  readonly host: SshHost
  readonly backup: string | null
}

const refuseIfAnswering = async ({ progress }: Session, { url }: Profile): Promise<void> => {
  progress.stage(`Checking that the coordinator at ${url} is down`)
  const problem = await progress.io
    .client()
    .call('health.read')
    .then(() => null, asProblem)
  if (problem === null)
    throw new CliError(3, `the coordinator at ${url} answers, so it isn't restored`, {
      remedy:
        "If hosts can't reach it, drover status names them. To finish an earlier restore: drover recovery",
    })
  if (!(problem instanceof UnreachableError)) progress.print(`  ${problem.message}`)
}

/**
 * Starts the profile's coordinator on a host where it is installed. Returns null if the service is disabled
 * or unreachable, or if another coordinator has taken over.
 */
const startExisting = async (
  session: Session,
  profile: Profile,
  host: SshHost,
): Promise<Recovered | null> => {
  const place = placeOf(host)
  if (place === null || (await host.root.run('systemctl is-enabled drover-coordinator')).code !== 0)
    return null
  session.progress.stage(`Starting the coordinator on ${host.label}`)
  const login = await startAndReach(session, profile, place).catch((error: unknown) => {
    // The coordinator runs, so it must not be restored elsewhere.
    if (error instanceof ForwardingRefusedError) throw error
    session.progress.io.out(`  ${asProblem(error).message}\n`)
    return null
  })
  const report = await login?.io.client().call('recovery.read').catch(nullOnCliError)
  if (login === null || report?.superseded !== undefined) return null
  writeProfile(login.profile)
  return { coordinator: login, host, backup: null }
}

/**
 * Logs in to the restored coordinator. Falls back to a new admin token, because a backup may predate the
 * profile's token.
 */
export const logInAgain = async (
  session: Session,
  host: SshHost,
  profile: Profile | null,
): Promise<Coordinator> => {
  const place = placeOf({ ...host, facts: (await readHostFacts(host.root, createShell(host))) ?? host.facts })
  if (place === null)
    throw new CliError(1, `the connection to ${host.label} broke off after the restore`, {
      remedy: `To continue: ${session.commandLine}`,
    })
  const login = profile === null ? null : await startAndReach(session, profile, place).catch(nullOnCliError)
  if (login === null) return logInAsRoot(session, place)
  writeProfile(login.profile)
  return login
}

const chooseDestinations = (
  profile: Profile | null,
  names: readonly string[],
  { without, lost = [] }: RestoreOptions,
): readonly Destination[] => {
  if (names.length > 0) return leaveOutHosts(names.map(parseDestination), without)
  const known = knownHostsOf(profile)
  return leaveOutHosts(
    known.map(({ ssh }) => ssh),
    without,
  ).filter((login) => !known.some(({ name, ssh }) => ssh === login && lost.includes(name)))
}

/** Brings the coordinator back: starts it if its machine is up, and otherwise restores it on another host. */
export const recoverCoordinator = async (
  session: Session,
  names: readonly string[],
  options: RestoreOptions,
): Promise<Recovered> => {
  const saved = currentProfile(session.progress.io)
  const destinations = chooseDestinations(saved, names, options)
  if (saved !== null) await refuseIfAnswering(session, saved)
  if (destinations.length === 0)
    throw new CliError(2, "this machine doesn't know how to reach the hosts", {
      remedy: 'Name some as you would to ssh: drover coordinator restore root@10.0.0.12 root@10.0.0.13',
    })
  session.ifInterrupted('Nothing was restored. If a host holds this up, add --without HOST.')
  const reached = await reachSurvivors(session, destinations)
  // A recovered coordinator runs on SQLite, without the standbys.
  const { urls: _standbys, ...rest } = saved ?? {}
  const profile = saved === null ? null : (rest as Profile)
  for (const host of reached) {
    const started =
      profile === null
        ? null
        : await startExisting(session, profile, host).catch(suggestLeavingOut(session, [host]))
    if (started !== null) return started
  }
  // An existing coordinator's data may be replaced only on a host that the user has named.
  const hosts = reached.filter(({ facts }) => names.length > 0 || facts.coordinatorConfig === null)
  const isHostChosen = names.length > 0 && destinations.length === 1
  const { host, backup } = await restoreNewest(session, { hosts, profile, isHostChosen }, options)
  const coordinator = await logInAgain(session, host, profile).catch(suggestLeavingOut(session, [host]))
  await refillCache(session, coordinator.io, { host, others: reached.filter((other) => other !== host) })
  return { coordinator, host, backup }
}
