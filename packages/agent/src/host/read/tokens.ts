import { createHash } from 'node:crypto'
import { DROVER_LAYOUT, K3S_LAYOUT, type ReportedFacts, type Role } from '@drover/protocol'
import { tokenCaHash, type TokenUser, toShortToken } from '../../core/k3s/install/token.ts'
import type { HostReader } from '../host.ts'
import { type AbsolutePath, absolutePath } from '../path.ts'

/** A Drover-written token file and the k3s user that it authenticates. */
type TokenFile = { readonly path: AbsolutePath; readonly user: TokenUser }

const AGENT: TokenFile = { path: absolutePath(K3S_LAYOUT.agentToken), user: 'node' }
const SERVER: TokenFile = { path: absolutePath(K3S_LAYOUT.serverToken), user: 'server' }

/** Returns the token files for a k3s role. */
export const tokenFiles = (role: Role): readonly TokenFile[] =>
  role === 'server' ? [SERVER, AGENT] : [AGENT]

/**
 * Returns the SHA-256 of a token file without its CA prefix, or null if it is missing. The prefix affects
 * neither what the token decrypts nor how k3s runs.
 */
export const tokenHash = async (host: HostReader, path: AbsolutePath): Promise<string | null> => {
  const text = await host.files.text(path)
  return text === null ? null : createHash('sha256').update(toShortToken(text)).digest('hex')
}

/** Returns the CA hash in a role's token files, or null unless they all have the same one. */
export const readPinnedCaHash = async (host: HostReader, role: Role): Promise<string | null> => {
  const texts = await Promise.all(tokenFiles(role).map(({ path }) => host.files.text(path)))
  const [first = null, ...others] = texts.map((text) => tokenCaHash(text ?? ''))
  return others.every((ca) => ca === first) ? first : null
}

/**
 * k3s's own token file, which it writes at each start. It contains the hash of the cluster's CA, so Drover
 * needn't compute that.
 */
const K3S_SERVER_TOKEN = absolutePath(`${K3S_LAYOUT.data}/server/token`)

const K3S_AGENT_TOKEN = absolutePath(`${K3S_LAYOUT.data}/server/agent-token`)

/** A cluster's tokens without their CA prefix, and the CA hash in k3s's format. */
export type ClusterTokens = { readonly server: string; readonly agent: string; readonly ca: string | null }

/**
 * Reads the tokens that this host's k3s server uses, or returns null. k3s writes them at each start. If the
 * cluster has no separate agent token, the agent token file is a symlink to the server token file.
 */
export const readClusterTokens = async (host: HostReader): Promise<ClusterTokens | null> => {
  const server = (await host.files.text(K3S_SERVER_TOKEN))?.trim() ?? ''
  if (server === '') return null
  const path = await host.files.realPath(K3S_AGENT_TOKEN)
  const agent = path === null ? '' : ((await host.files.text(path))?.trim() ?? '')
  return {
    server: toShortToken(server),
    agent: toShortToken(agent === '' ? server : agent),
    ca: tokenCaHash(server),
  }
}

/**
 * Reads two CA hashes: that of this host's k3s server (`ca`), and the one in the token files that Drover
 * wrote (`pinned`). Returns null if there are no such files.
 */
export const readClusterCaHashes = async (host: HostReader): Promise<ReportedFacts['trust']> => {
  if (!(await host.files.has(AGENT.path))) return null
  const role = (await host.files.has(SERVER.path)) ? 'server' : 'agent'
  const own = role === 'server' ? await host.files.text(K3S_SERVER_TOKEN) : null
  return { ca: tokenCaHash(own ?? ''), pinned: await readPinnedCaHash(host, role) }
}

export const NODE_PASSWORD = absolutePath(K3S_LAYOUT.nodePassword)
/** The last node password that a server accepted from this host. */
export const NODE_PASSWORD_COPY = absolutePath(DROVER_LAYOUT.nodePassword)

/** Compares the node password with Drover's copy of it. */
export const readNodePassword = async (host: HostReader): Promise<ReportedFacts['nodePassword']> => {
  const [password, copy] = await Promise.all([
    host.files.text(NODE_PASSWORD),
    host.files.text(NODE_PASSWORD_COPY),
  ])
  if (copy === null || password === copy) return null
  return password === null ? 'missing' : 'changed'
}
