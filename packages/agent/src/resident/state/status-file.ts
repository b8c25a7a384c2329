import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { formatProxyUrl, proxyFor, type ProxySettings } from '@drover/protocol'
import type { RefuseCode } from '@drover/protocol/wire'
import type { DisconnectCause, LinkState } from '../../link/index.ts'

/**
 * The status of the agent's connection to the coordinator, read by the installer and by operators on the
 * host.
 */
type AgentStatus = {
  readonly state: 'connecting' | 'pending' | 'enrolled' | 'refused'
  readonly message: string
  /** The host's id at the coordinator. Its name there may differ from its hostname. */
  readonly id?: string
}

/** The host name and both key fingerprints, for the operator to compare with those on the coordinator. */
type StatusIdentity = {
  readonly name: string
  readonly hostKey: string
  readonly coordinatorKey: string
}

/**
 * Replaces the status file. It lives on a tmpfs, so nothing is synced, and a full tmpfs must not stop the
 * agent.
 */
export const writeStatusFile = (
  path: string,
  state: AgentStatus,
  identity: Partial<StatusIdentity> = {},
): void => {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o755 })
    writeFileSync(`${path}.new`, `${JSON.stringify({ ...state, ...identity })}\n`, { mode: 0o644 })
    renameSync(`${path}.new`, path)
  } catch {
    // Best effort: the session matters more than the status file.
  }
}

const REFUSAL_MESSAGES: Readonly<Record<RefuseCode, string>> = {
  'token-refused':
    'the join token is unknown, used up, expired or revoked: create a new join command with drover join-command',
  'unknown-node':
    "the coordinator doesn't know this host: install again with a new join command, and --re-enrol at its end",
  revoked: 'this host has been removed: install again with a new join command, and --re-enrol at its end',
  suspended: 'this host has been suspended on the coordinator',
  'tls-intercepted': 'something between this host and the coordinator intercepts the TLS connection',
  version: 'the Drover agent and the coordinator have no protocol version in common: upgrade the older one',
  busy: 'the coordinator is busy',
}

/**
 * Converts the link state to the status shown to the installer and to operators on the host. Returns null if
 * there is nothing new to show.
 */
export const toAgentStatus = (link: LinkState, proxies: () => ProxySettings): AgentStatus | null => {
  switch (link.kind) {
    case 'connecting':
      return { state: 'connecting', message: `connecting to ${link.url}` }
    case 'open':
      return link.state === 'pending'
        ? {
            state: 'pending',
            message: `this host is waiting for approval: run drover approve host ${link.nodeId}`,
            id: link.nodeId,
          }
        : {
            state: 'enrolled',
            message: `${link.nodeId} is connected to ${link.url}${proxySuffix(link.url, proxies)}`,
            id: link.nodeId,
          }
    case 'waiting':
      return statusOfCause(link.cause)
    case 'closed':
      return null
  }
}

const statusOfCause = (cause: DisconnectCause): AgentStatus => {
  if (cause.code === 'not-enrolled')
    return {
      state: 'refused',
      message: 'there is no join token: run the command that drover join-command prints',
    }
  if (cause.code !== 'refused') return { state: 'connecting', message: `${cause.code}: ${cause.detail}` }
  return {
    state: cause.refuse === 'busy' ? 'connecting' : 'refused',
    message: REFUSAL_MESSAGES[cause.refuse],
  }
}

const proxySuffix = (url: string, proxies: () => ProxySettings): string => {
  try {
    const proxy = proxyFor(new URL(url), proxies())
    return proxy === null ? '' : ` through the proxy ${formatProxyUrl(proxy)}`
  } catch {
    return '' // The proxy settings became invalid after connecting, so leave the proxy out of the message.
  }
}
