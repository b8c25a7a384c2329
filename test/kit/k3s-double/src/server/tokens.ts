import { randomBytes } from 'node:crypto'
import { lstatSync, rmSync } from 'node:fs'
import { caHashOf, formatToken, parseToken, readConfiguredToken } from '../config/token.ts'
import type { K3sOptions } from '../config/options.ts'
import { replaceSymlink, readText, writeAtomically } from '../files.ts'
import type { FakeK3sContext } from '../context.ts'

/**
 * A server's token secrets. `given` is true if the server token came from the configuration or an earlier
 * start, rather than being generated.
 */
export type ServerSecrets = {
  readonly server: string
  readonly agent: string
  readonly given: boolean
  readonly ownAgent: boolean
}

/**
 * Reads the tokens from the configuration, then from `server/token`. Generates a server token if there is
 * none.
 */
export function readSecrets(context: FakeK3sContext, options: K3sOptions): ServerSecrets {
  const configured = readConfiguredToken(options, '') ?? readText(context.paths.token)?.trim()
  const server =
    configured === undefined || configured === ''
      ? randomBytes(16).toString('hex')
      : parseToken(configured).secret
  const agent = readConfiguredToken(options, 'agent-')
  const ownAgent = agent !== undefined && agent !== ''
  return {
    server,
    agent: ownAgent ? parseToken(agent).secret : server,
    given: configured !== undefined && configured !== '',
    ownAgent,
  }
}

/** Writes `cred/passwd`, the k3s user list, if its tokens changed. */
export function writePasswdFile(context: FakeK3sContext, { agent, server }: ServerSecrets): void {
  const file = `${context.paths.server}/cred/passwd`
  const list = `${agent},node,node,k3s:agent\n${server},server,server,k3s:server\n`
  if (readText(file) !== list) writeAtomically(file, list)
}

const isLink = (file: string): boolean =>
  lstatSync(file, { throwIfNoEntry: false })?.isSymbolicLink() ?? false

/**
 * Writes `server/token`, the `node-token` symlink, and `agent-token`, which is a symlink unless agents have a
 * separate token.
 */
export function writeTokens(
  context: FakeK3sContext,
  secrets: ServerSecrets,
  from: { ca: string; ip: string },
): void {
  const caHash = caHashOf(from.ca)
  const { server, token } = context.paths
  writeAtomically(token, `${formatToken({ caHash, user: 'server', secret: secrets.server })}\n`)
  replaceSymlink(`${server}/node-token`, token)
  if (secrets.ownAgent) {
    if (isLink(`${server}/agent-token`)) rmSync(`${server}/agent-token`)
    writeAtomically(
      `${server}/agent-token`,
      `${formatToken({ caHash, user: 'node', secret: secrets.agent })}\n`,
    )
  } else replaceSymlink(`${server}/agent-token`, token)
  context.log('info', `Server node token is available at ${token}`)
  context.log(
    'info',
    `To join server node to cluster: k3s server -s https://${from.ip}:6443 -t \${SERVER_NODE_TOKEN}`,
  )
  context.log('info', `Agent node token is available at ${server}/agent-token`)
  context.log(
    'info',
    `To join agent node to cluster: k3s agent -s https://${from.ip}:6443 -t \${AGENT_NODE_TOKEN}`,
  )
}
