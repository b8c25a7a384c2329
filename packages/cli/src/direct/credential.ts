import { spawn } from 'node:child_process'
import { basename } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { shellLine } from '@drover/protocol'
import { formatUtcMinute } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import { addressOf, urlOf } from '../client/urls.ts'
import type { Io } from '../io.ts'
import { LOCAL_NETWORK_ADVICE, needsLocalNetwork } from '../local-network.ts'
import { readKnownServers } from './known-fleet.ts'
import {
  execCredentialOf,
  type KubectlAccess,
  type KubectlUser,
  ownCommand,
  readAccess,
} from './kubectl-access.ts'
import { refreshFromCoordinator } from './relay-route.ts'
import {
  checkServers,
  createServerLink,
  describeCheck,
  localNetworkLines,
  type ServerCheck,
  type Trust,
} from './server-link.ts'

/** The forwarder may have to log in with ssh first. */
const FORWARDER_TIMEOUT_MS = 15_000
const NOTICE_AFTER_MS = 3_000

/**
 * Checks the API through a loopback port. TLS is verified, so only a server of the cluster can pass the
 * check, whichever process listens on the port.
 */
export const checkThroughPort = (port: number, trust: Trust): Promise<ServerCheck> => {
  const link = createServerLink({ name: '', urls: [urlOf('127.0.0.1', port)] }, trust, FORWARDER_TIMEOUT_MS)
  return link.check().finally(link.close)
}

/**
 * Checks the API through the forwarder. If a relayed cluster is unreachable, another box may have replaced
 * its server, so the list of servers is refreshed from the coordinator.
 */
const checkForwarder = async (folder: string, port: number, trust: Trust): Promise<ServerCheck> => {
  const check = await checkThroughPort(port, trust)
  const servers = readKnownServers(folder)
  if (check.is !== 'unreachable' || servers.every(({ relayFolder }) => relayFolder === undefined))
    return check
  await refreshFromCoordinator(folder)
  return isDeepStrictEqual(readKnownServers(folder), servers) ? check : checkThroughPort(port, trust)
}

/** Returns false if nothing listens on the port in time. */
const ensureForwarder = async (io: Io, folder: string, port: number): Promise<boolean> => {
  const isOpen = async (): Promise<boolean> => (await io.dial({ ip: '127.0.0.1', port })).outcome === 'open'
  if (await isOpen()) return true
  const [program, ...args] = ownCommand()
  // kubectl waits until the plugin's streams are closed, so the forwarder must not inherit them.
  const child = spawn(program, [...args, '__forward', folder], { cwd: '/', detached: true, stdio: 'ignore' })
  child.on('error', () => undefined).unref()
  const deadline = io.now() + FORWARDER_TIMEOUT_MS
  while (!(await isOpen()) && child.exitCode === null && io.now() < deadline) await io.sleep(20)
  return isOpen()
}

const explainFailure = async (
  folder: string,
  access: KubectlAccess,
  user: KubectlUser,
): Promise<CliError> => {
  const servers = await checkServers(readKnownServers(folder), {
    ca: access.ca,
    cert: user.cert,
    key: user.key,
  })
  const cluster = basename(folder)
  const port = String(access.port)
  const answering = servers.filter(({ check }) => check.is !== 'unreachable')
  const move = `To move to a free port: ${user.renew}\nUntil then, use one of the contexts for a single server: kubectl config get-contexts`
  // On macOS, the forwarder has the Local Network permission of the app that started it, which may differ
  // from the current app.
  if (answering.some(({ urls: [url = ''] }) => needsLocalNetwork(addressOf(url).ip)))
    return new CliError(
      1,
      `${cluster} answers, but not through port ${port}: Drover's forwarder can't reach it, or another program has that port`,
      {
        remedy: `${LOCAL_NETWORK_ADVICE} The forwarder has the permission of the app that first ran kubectl, and may lose it when that app quits. If this lists node, end that process, and kubectl starts a new one: lsof -nP -iTCP:${port} -sTCP:LISTEN\n${move}`,
      },
    )
  if (answering.length > 0)
    return new CliError(1, `${cluster} answers, but another program has port ${port} on this machine`, {
      remedy: move,
    })
  const lines = servers.map(({ name, check }) => `\n  ${name} is ${describeCheck(check)}`)
  return new CliError(1, `no server of ${cluster} answers${lines.join('')}`, {
    remedy: [
      ...localNetworkLines(servers),
      "Check this machine's network, then run: drover status",
      `If the cluster was rebuilt, or its CA rotated: ${user.renew}`,
    ].join('\n'),
  })
}

/**
 * Prints the credential for kubectl's plugin, which calls this when there is no valid lease file. Starts the
 * forwarder if needed, and throws with an explanation if kubectl can't work.
 */
export const printCredential = async (io: Io, folder: string, name: string): Promise<void> => {
  const cluster = basename(folder)
  const access = readAccess(folder)
  const user = access?.users[name]
  if (access === null || user === undefined)
    throw new CliError(1, `the certificate of ${name} is missing from ${folder}`, {
      remedy: `To get a new one: drover kubeconfig ${cluster} --failover`,
    })
  if (user.expiresAt <= io.now())
    throw new CliError(1, `the certificate of ${name} expired at ${formatUtcMinute(user.expiresAt)} UTC`, {
      remedy: `To get a new one: ${user.renew}`,
    })
  const notice = setTimeout(
    () => io.err(`drover: looking for a server of ${cluster}\n`),
    NOTICE_AFTER_MS,
  ).unref()
  if (!(await ensureForwarder(io, folder, access.port)))
    throw new CliError(1, `Drover's forwarder for ${cluster} didn't start`, {
      remedy: `If this machine is busy, run the command again. To see why it fails: ${shellLine(['drover', '__forward', folder])}`,
    })
  const check = await checkForwarder(folder, access.port, { ca: access.ca, cert: user.cert, key: user.key })
  if (check.is === 'unreachable') throw await explainFailure(folder, access, user)
  clearTimeout(notice)
  if (check.is === 'unauthorized')
    throw new CliError(1, `${cluster} no longer accepts the certificate of ${name}`, {
      remedy: `To get a new one: ${user.renew}`,
    })
  io.out(`${execCredentialOf(user, io.now())}\n`)
}
