import { existsSync } from 'node:fs'
import * as z from 'zod'
import { tryParseJson } from '@drover/protocol'
import { createRecoveryKey } from '../actions/create-recovery-key.ts'
import { asProblem, CliError, nullOnCliError } from '../cli-error.ts'
import { createClient } from '../client/client.ts'
import { contextNotice, type Profile, profilePath, writeProfile } from '../client/profile.ts'
import { rememberingClusters } from '../direct/known-fleet.ts'
import type { Io } from '../io.ts'
import { overrideIo } from '../override-io.ts'
import { ForwardingRefusedError } from '../ssh/ssh-errors.ts'
import { type CheckedHosts, rootCommandLine, type SshHost } from './check-hosts.ts'
import { firstPassing } from './choose-addresses.ts'
import { addressOf, urlOf } from '../client/urls.ts'
import { outputExcerpt, type Session } from './session.ts'

/** A coordinator that this machine is logged in to. */
export type Coordinator = {
  /** Its client calls this coordinator. */
  readonly io: Io
  /**
   * The URL in the profile. If a tunnel is needed, this is the local end of the tunnel that the user has to
   * open.
   */
  readonly url: string
  /** Set if this machine reaches the coordinator only through the ssh connection to `host`. */
  readonly tunnel: { readonly host: SshHost; readonly forward: string } | null
  readonly isRecoveryKeyNew?: boolean
}

/** Where a coordinator runs. `urls` are the ones to try from this machine. */
export type CoordinatorPlace = {
  readonly host: SshHost
  readonly listen: { readonly host: string; readonly port: number }
  readonly urls: readonly string[]
}

type Credentials = Omit<Profile, 'url'>
type Login = Coordinator & { readonly profile: Profile }

const CredentialsSchema = z.object({ pin: z.string(), key: z.string(), token: z.string() })
/**
 * How long to wait for a coordinator that is still starting. The wait ends early if the service restarts
 * three times.
 */
const STARTUP_TIMEOUT_S = 1200

const localUrlOf = ({ listen: { host, port } }: CoordinatorPlace): string =>
  urlOf(['0.0.0.0', '::'].includes(host) ? '127.0.0.1' : host, port)

/** Polls less often after the first seconds, because on a slow host the polls would starve the coordinator. */
export const awaitStart = async (place: CoordinatorPlace): Promise<void> => {
  const { host } = place
  const result = await host.root.run(`systemctl start drover-coordinator || exit
restarts() { systemctl show -p NRestarts --value drover-coordinator; }
last=$(($(restarts) + 3))
start=$(date +%s)
until curl -sgk --noproxy '*' -m 5 -o /dev/null '${localUrlOf(place).replaceAll("'", '')}/api/v1/health'; do
  waited=$(($(date +%s) - start))
  [ $waited -lt ${String(STARTUP_TIMEOUT_S)} ] && [ "$(restarts)" -lt $last ] || { journalctl -u drover-coordinator -n 8 --no-pager -o cat >&2; exit 1; }
  if [ $waited -lt 5 ]; then sleep 0.2; else sleep 5; fi
done`)
  if (result.code !== 0)
    throw new CliError(1, `${host.label}: the coordinator doesn't start:${outputExcerpt(result)}`, {
      remedy: `To see its log: ${rootCommandLine(host, 'journalctl -u drover-coordinator')}`,
    })
}

/** Throws unless the coordinator at the URL has the pinned key, and accepts the token. */
const loginAt = async (io: Io, credentials: Credentials, url: string): Promise<Login> => {
  const target = { ...credentials, url }
  const client = rememberingClusters(createClient(target, io), target)
  const { epoch } = await client.call('health.read')
  await client.call('cluster.list')
  const profile = { ...target, epoch }
  return { io: overrideIo(io, { client: () => client, profile: () => profile }), url, tunnel: null, profile }
}

/** Connects directly if this machine can, and otherwise through ssh. */
const reach = async (io: Io, credentials: Credentials, place: CoordinatorPlace): Promise<Login> => {
  const isOpen = async (url: string): Promise<boolean> => (await io.dial(addressOf(url))).outcome === 'open'
  const url = await firstPassing(place.urls, isOpen)
  const direct = url === null ? null : await loginAt(io, credentials, url).catch(nullOnCliError)
  if (direct !== null) return direct
  const { host, listen } = place
  const to = localUrlOf(place).replace('https://', '')
  const login = await host.forward(to, (port) => loginAt(io, credentials, urlOf('127.0.0.1', port)))
  const later = urlOf('127.0.0.1', listen.port)
  const tunnel = { host, forward: `${String(listen.port)}:${to}` }
  return { ...login, url: later, tunnel, profile: { ...login.profile, url: later } }
}

export const currentProfile = (io: Io): Profile | null => (existsSync(profilePath()) ? io.profile() : null)

/**
 * Logs in with the details in the output of `drover-coordinator init` or `recover`, creates the recovery key
 * if there is none, and saves the profile.
 */
export const logIn = async (
  session: Session,
  place: CoordinatorPlace,
  { output, recoveryKeyFile }: { readonly output: string; readonly recoveryKeyFile: string | undefined },
): Promise<Coordinator> => {
  const { progress } = session
  const { label } = place.host
  const details = CredentialsSchema.safeParse(tryParseJson(/^\{.*"token".*\}$/m.exec(output)?.[0] ?? ''))
  if (!details.success)
    throw new CliError(1, `${label}: the coordinator printed no login details`, {
      remedy: `To see why: ${rootCommandLine(place.host, 'drover-coordinator recover')}`,
    })
  await awaitStart(place)
  const login = await reach(progress.io, { version: 1, ...details.data }, place).catch((error: unknown) => {
    const { message } = asProblem(error)
    throw new CliError(1, `${label} runs the coordinator, but this machine can't reach it: ${message}`, {
      remedy: `Open TCP port ${String(place.listen.port)} to this machine, or set AllowTcpForwarding in the host's sshd_config. Then run: ${session.commandLine}`,
    })
  })
  // The recovery key is created before the profile is saved, because a rerun that finds a profile creates no
  // key.
  const isRecoveryKeyNew = (await login.io.client().call('recovery-key.list')).length === 0
  if (isRecoveryKeyNew) {
    progress.print('')
    await createRecoveryKey(login.io, login.io.client(), recoveryKeyFile)
    progress.print('')
  }
  writeProfile(login.profile)
  progress.print(`Logged in to the coordinator on ${label}. Your profile is in ${profilePath()}.`)
  progress.io.out(contextNotice())
  return { ...login, isRecoveryKeyNew }
}

/** Returns null unless the host has a coordinator that is installed and initialised. */
export const placeOf = (host: SshHost): CoordinatorPlace | null => {
  const { hasCoordinator, coordinatorConfig: config } = host.facts
  if (!hasCoordinator || config === null) return null
  const viaSsh = host.hostname === null ? [] : [urlOf(host.hostname, config.listen.port)]
  return {
    host,
    listen: config.listen,
    urls: [...config.advertise, ...viaSsh].filter((url) => URL.canParse(url)),
  }
}

/**
 * Starts the service if it is stopped, and logs in with the profile's token. Throws if it is another
 * coordinator.
 */
export const startAndReach = async (
  { progress }: Session,
  profile: Profile,
  place: CoordinatorPlace,
): Promise<Login> => {
  await awaitStart(place)
  return reach(progress.io, profile, place)
}

/** Logs in with a new admin token, which root on the coordinator's machine can create. */
export const logInAsRoot = async (
  session: Session,
  place: CoordinatorPlace,
  recoveryKeyFile?: string,
): Promise<Coordinator> => {
  const { stdout: output } = await place.host.root.run('drover-coordinator recover')
  return logIn(session, place, { output, recoveryKeyFile })
}

/** Uses the profile if it is for this host's coordinator, and corrects its URL. */
const resumeLogin = async ({ progress }: Session, profile: Profile, place: CoordinatorPlace) => {
  await awaitStart(place)
  const urls = addressOf(profile.url).ip === '127.0.0.1' ? place.urls : [profile.url, ...place.urls]
  const login = await reach(progress.io, profile, { ...place, urls }).catch((error: unknown) => {
    // Don't fall back to a new login, which would need the same refused tunnel.
    if (error instanceof ForwardingRefusedError) throw error
    return nullOnCliError(error)
  })
  if (login !== null && login.url !== profile.url) writeProfile(login.profile)
  return login
}

const useProfile = async (session: Session, profile: Profile, hosts: readonly SshHost[]) => {
  const { io, stage } = session.progress
  stage(`Contacting the coordinator of your profile, ${profile.url}`)
  const problem = await io
    .client()
    .call('cluster.list')
    .then(() => null, asProblem)
  if (problem === null) return { io, url: profile.url, tunnel: null }
  const place = hosts.map(placeOf).find((one) => one !== null)
  const login = place === undefined ? null : await resumeLogin(session, profile, place)
  if (login !== null) return login
  const host = place?.host ?? hosts[0]
  throw new CliError(1, `your profile doesn't work: ${problem.message}`, {
    remedy: `No host was changed. ${problem.remedy}\nTo ${place === undefined ? 'use another coordinator, or to reach this one through ssh, name its host' : 'log in to the coordinator on the hosts'}: ${session.commandLine} --coordinator ${host?.label ?? 'HOST'}`,
  })
}

/**
 * Logs in to the coordinator that --coordinator names, or else the profile's coordinator, or else a
 * coordinator that runs on one of the hosts. Returns null if there is no coordinator yet.
 */
export const findCoordinator = async (
  session: Session,
  { hosts, coordinator }: CheckedHosts,
  recoveryKeyFile?: string,
): Promise<Coordinator | null> => {
  const profile = currentProfile(session.progress.io)
  if (coordinator === null && profile !== null) return useProfile(session, profile, hosts)
  const place = (coordinator === null ? hosts : [coordinator]).map(placeOf).find((one) => one !== null)
  if (place === undefined) return null
  session.progress.stage(`Logging in to the coordinator on ${place.host.label}`)
  const resumed = profile === null ? null : await resumeLogin(session, profile, place)
  return resumed ?? logInAsRoot(session, place, recoveryKeyFile)
}
