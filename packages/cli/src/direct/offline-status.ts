import { dial } from '@drover/protocol/node'
import { pluralize } from '@drover/protocol/summary'
import { shellLine } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import { CONTEXT_VARIABLE, type Profile, selectedContext } from '../client/profile.ts'
import { addressOf } from '../client/urls.ts'
import type { Io } from '../io.ts'
import { LOCAL_NETWORK_ADVICE } from '../local-network.ts'
import { renderTable } from '../render/text/columns.ts'
import { sanitizeText } from '../sanitize-text.ts'
import {
  clusterFolderOf,
  fleetFolderOf,
  knownClusterNames,
  readKnownHosts,
  readKnownServers,
  readMembers,
} from './known-fleet.ts'
import { readAccess, trustOf } from './kubectl-access.ts'
import {
  type CheckedServer,
  checkServers,
  createServerLink,
  describeCheck,
  localNetworkLines,
} from './server-link.ts'

/** A kernel accepts connections even while its host's programs hang. */
const acceptsConnections = async (url: string): Promise<boolean> =>
  (await dial(addressOf(url))).outcome === 'open'

const hangs = async ({ check, urls: [url = ''] }: CheckedServer): Promise<boolean> =>
  check.is === 'unreachable' && check.reason.startsWith('no answer') && acceptsConnections(url)

const HANG_ADVICE = 'Look for a lack of memory or a stalled disk on its console. If it hangs, power-cycle it.'

const verdictOf = (name: string, servers: readonly CheckedServer[], hasHang: boolean): string => {
  const count = (...states: readonly string[]): number =>
    servers.filter(({ check }) => states.includes(check.is)).length
  const of = (some: number): string => `${String(some)} of ${pluralize(servers.length, 'server')}`
  if (count('ready') > 0) return `${name} still works: its API is ready on ${of(count('ready'))}.`
  const answering = count('unauthorized')
  if (answering > servers.length / 2)
    return `${name} probably still works: k3s answers on ${of(answering)}. To be sure: kubectl get nodes`
  return count('unreachable') === servers.length && !hasHang
    ? `${name} is down, or this machine is cut off from it: no server answers.`
    : `${name} doesn't work: k3s answers on ${of(count('not-ready', 'unauthorized'))}, and its API isn't ready.`
}

const checkCluster = async (fleet: string, name: string): Promise<string> => {
  const folder = clusterFolderOf(fleet, name)
  const servers = await checkServers(readKnownServers(folder), trustOf(readAccess(folder)))
  const rows = servers.map((one) => [one.name, addressOf(one.urls[0] ?? '').ip, describeCheck(one.check)])
  const isHung = await Promise.all(servers.map(hangs))
  const hung = servers
    .filter((_, at) => isHung[at])
    .map((one) => `${one.name} is not responding, although its kernel answers. ${HANG_ADVICE}`)
  const verdict = [verdictOf(name, servers, hung.length > 0), ...hung, ...localNetworkLines(servers)].join(
    '\n',
  )
  return `\n${verdict}\n${renderTable(['SERVER', 'ADDRESS', 'API'], rows)}`
}

/**
 * Names each cluster as soon as one of its servers is ready, because giving up on a dead coordinator and on
 * dead servers takes many seconds. Returns a function that stops the checks.
 */
export const announceWorkingClusters = (io: Io, only: string | undefined): (() => void) => {
  const fleet = fleetFolderOf(io.profile())
  const waiting = new Set(knownClusterNames(fleet).filter((name) => (only ?? name) === name))
  const links = [...waiting].flatMap((name) => {
    const folder = clusterFolderOf(fleet, name)
    return readKnownServers(folder).map((server) => ({
      name,
      link: createServerLink(server, trustOf(readAccess(folder))),
    }))
  })
  for (const { name, link } of links)
    void link.check().then(({ is }) => {
      if (is === 'ready' && waiting.delete(name))
        io.err(sanitizeText(`${name} still works: its API is ready on ${link.name}.\n`))
    })
  return () => {
    waiting.clear()
    for (const { link } of links) link.close()
  }
}

/**
 * Guesses ssh logins for the hosts that may hold the coordinator's backups. Returns none if logins are
 * already saved.
 */
const guessLogins = (profile: Profile): readonly string[] => {
  const fleet = fleetFolderOf(profile)
  if (readKnownHosts(fleet).length > 0) return []
  const addresses = knownClusterNames(fleet)
    .flatMap((name) => readMembers(clusterFolderOf(fleet, name)))
    .map(({ urls }) => addressOf(urls[0] ?? '').ip)
    .filter((ip) => ip !== addressOf(profile.url).ip)
  return (addresses.length === 0 ? ['HOST'] : addresses.slice(0, 8)).map((ip) => `root@${ip}`)
}

/** If the coordinator ran on a member, one command recovers from the loss of that host. */
const replacementAdviceOf = (profile: Profile, context: readonly string[]): string => {
  const fleet = fleetFolderOf(profile)
  const host = knownClusterNames(fleet)
    .flatMap((name) => readMembers(clusterFolderOf(fleet, name)))
    .find(({ urls }) => urls.some((url) => addressOf(url).ip === addressOf(profile.url).ip))
  if (host === undefined || readKnownHosts(fleet).length === 0) return ''
  const replace = ['drover', 'replace', 'host', host.name]
  const login = readKnownHosts(fleet).find(({ name }) => name === host.name)?.ssh.text
  // An alias of the ssh config would be taken for the name of an enrolled host.
  const reinstall =
    login === undefined
      ? ''
      : `
If it was reinstalled, this gives it its place again:
  ${shellLine([...replace, '--with', login.includes('@') ? login : `ssh://${login}`, ...context])}`
  return `
If ${host.name} is permanently lost, this also takes it out of its cluster, and restores its volumes:
  ${shellLine([...replace, ...context])}${reinstall}`
}

/** Prints what this machine can see without the coordinator, and returns the error with the way to recover it. */
export const reportWithoutCoordinator = async (
  io: Io,
  only: string | undefined,
  cause: CliError,
): Promise<CliError> => {
  const profile = io.profile()
  const fleet = fleetFolderOf(profile)
  const names = knownClusterNames(fleet).filter((name) => (only ?? name) === name)
  if (names.length > 0) {
    io.out("The coordinator doesn't answer. Checking the servers that it last listed …\n")
    io.out(sanitizeText(`${(await Promise.all(names.map((name) => checkCluster(fleet, name)))).join('')}\n`))
  }
  if (profile.urls !== undefined) return cause
  const context =
    selectedContext()?.isCurrent === false ? ['--context', process.env[CONTEXT_VARIABLE] ?? ''] : []
  const advice = cause.remedy.includes(LOCAL_NETWORK_ADVICE) ? `${LOCAL_NETWORK_ADVICE}\n` : ''
  const isListening = (await io.dial(addressOf(profile.url))).outcome === 'open'
  const replacement = isListening ? '' : replacementAdviceOf(profile, context)
  return new CliError(1, cause.message, {
    remedy: `${advice}Clusters don't need it to run, but changes, backups and alerts stop until it is back.
This starts it again, or restores it on another host if its machine is lost:
  ${shellLine(['drover', 'coordinator', 'restore', ...guessLogins(profile), ...context])}${replacement}`,
  })
}
