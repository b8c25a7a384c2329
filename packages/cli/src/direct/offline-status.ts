// The status for when the coordinator doesn't answer.
import { lookup } from 'node:dns/promises'
import { proxyFor, proxySettingsFromEnv, shellLine, tryOr } from '@drover/protocol'
import { STOPPED_WITHOUT_COORDINATOR } from '@drover/protocol/alerts'
import { CliError } from '../cli-error.ts'
import { UnreachableError, unreachableError, WrongServerError } from '../client/connect.ts'
import { CONTEXT_VARIABLE, type Profile, selectedContext } from '../client/profile.ts'
import { addressOf } from '../client/urls.ts'
import type { Io } from '../io.ts'
import { LOCAL_NETWORK_ADVICE } from '../local-network.ts'
import { printResult } from '../output.ts'
import type { CheckedCluster } from './check-cluster.ts'
import {
  clusterFolderOf,
  fleetFolderOf,
  knownClusterNames,
  readKnownHosts,
  readMembers,
} from './known-fleet.ts'
import { followMovedCoordinator } from './moved-coordinator.ts'

/** After this, the servers are checked while the attempt to connect goes on, so that both end together. */
const CONNECTION_LATE_MS = 400
/** A coordinator that accepts connections may be slow or frozen, so the servers are checked meanwhile. */
const STATUS_LATE_MS = 3_000

/** The checks read kubeconfigs, and the usual status shouldn't wait for a YAML parser to load. */
const loadChecks = () => import('./check-cluster.ts')

/**
 * Connects to the coordinator's machine, whose kernel answers however busy its programs are. Returns null if
 * only a request can show that: with standbys, a proxy, or a name that hasn't exactly one address.
 */
const probeMachine = async (io: Io, onLate: (address: string) => void) => {
  const { url, urls } = io.profile()
  const isDirect = tryOr(() => proxyFor(new URL(url), proxySettingsFromEnv(process.env)) === null, false)
  if (urls !== undefined || !isDirect) return null
  const { ip: name, port } = addressOf(url)
  const [first, second] = await lookup(name, { all: true }).catch(() => [])
  if (first === undefined || second !== undefined) return null
  const timer = setTimeout(onLate, CONNECTION_LATE_MS, first.address)
  const { outcome } = await io.dial({ ip: first.address, port })
  clearTimeout(timer)
  return { address: first.address, outcome }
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

/** Returns the error with the way to recover the coordinator. */
const withRecoveryAdvice = (profile: Profile, cause: CliError, isListening: boolean): CliError => {
  if (profile.urls !== undefined) return cause
  const context =
    selectedContext()?.isCurrent === false ? ['--context', process.env[CONTEXT_VARIABLE] ?? ''] : []
  const advice = cause.remedy.includes(LOCAL_NETWORK_ADVICE) ? `${LOCAL_NETWORK_ADVICE}\n` : ''
  const replacement = isListening ? '' : replacementAdviceOf(profile, context)
  return new CliError(1, cause.message, {
    remedy: `${advice}${STOPPED_WITHOUT_COORDINATOR}
This starts it again, or restores it on another host if its machine is lost:
  ${shellLine(['drover', 'coordinator', 'restore', ...guessLogins(profile), ...context])}${replacement}`,
  })
}

type Check = (silent: readonly string[]) => Promise<readonly CheckedCluster[]>

/** Prints what the servers see, unless the coordinator is found first. Resolves with true if it is found. */
type Investigation = () => Promise<boolean>

/** Looks for a coordinator that has moved, and at the same time checks its clusters in case it hasn't. */
const investigate = (io: Io, clusters: ReturnType<Check>): Investigation => {
  const hasMoved = followMovedCoordinator(io)
  // On a large network, the search takes longer than the checks.
  const early = Promise.race([hasMoved.catch(() => false), clusters.then(() => false)])
  return async () => {
    if (await early) return true
    const checked = await clusters
    const { checkedClusterToJson, renderCheckedCluster } = await loadChecks()
    const intro = "The coordinator doesn't answer, so this comes from the servers that it last listed.\n\n"
    if (checked.length > 0) io.out(`${intro}${checked.map(renderCheckedCluster).join('')}`)
    printResult(io, { coordinator: 'unreachable', clusters: checked.map(checkedClusterToJson) })
    return hasMoved
  }
}

const printOrReport = async (io: Io, check: Check, printStatus: () => Promise<void>): Promise<void> => {
  let begun: Investigation | undefined
  const probe = await probeMachine(io, (address) => (begun = investigate(io, check([address]))))
  const recover = async (cause: CliError, investigation: Investigation): Promise<void> => {
    if (await investigation()) return printStatus()
    throw withRecoveryAdvice(io.profile(), cause, probe?.outcome === 'open')
  }
  if (probe?.outcome === 'timeout' || probe?.outcome === 'unreachable') {
    const reason = new Error(probe.outcome === 'timeout' ? 'no answer' : 'no route to host')
    return recover(unreachableError(io.profile(), reason), begun ?? investigate(io, check([probe.address])))
  }
  return printStatus().catch(async (error: unknown) => {
    if (error instanceof UnreachableError) return recover(error, investigate(io, check([])))
    if (error instanceof WrongServerError && (await followMovedCoordinator(io))) return printStatus()
    throw error
  })
}

/**
 * Runs `printStatus`. If the coordinator doesn't answer and hasn't moved, prints what its clusters' servers
 * see, and throws an error with the way to recover it.
 */
export const withOfflineStatus = async (
  io: Io,
  only: string | undefined,
  printStatus: () => Promise<void>,
): Promise<void> => {
  const fleet = fleetFolderOf(io.profile())
  const ended = new AbortController()
  const checkNow: Check = async (silent) => {
    clearTimeout(timer)
    const { checkCluster } = await loadChecks()
    const names = knownClusterNames(fleet).filter((name) => (only ?? name) === name)
    return Promise.all(names.map((name) => checkCluster(clusterFolderOf(fleet, name), silent, ended.signal)))
  }
  const announce = async (): Promise<void> => {
    io.err('waiting for the coordinator\n')
    const clusters = await checkNow([])
    const { renderCheckedCluster } = await loadChecks()
    if (!ended.signal.aborted) io.err(clusters.map(renderCheckedCluster).join(''))
  }
  const timer = setTimeout(() => void announce(), STATUS_LATE_MS)
  await printOrReport(io, checkNow, printStatus).finally(() => {
    clearTimeout(timer)
    ended.abort()
  })
}
