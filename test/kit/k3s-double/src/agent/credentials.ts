import { randomBytes } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { dirname } from 'node:path'
import { readText, writeAtomically } from '../files.ts'
import { pause, type FakeK3sContext } from '../context.ts'
import { type ServerAccess, type ClientResponse, statusMessageOf, sendRequest } from './client.ts'

/** Returns the host's node password, generating it on first use. */
export function ensureNodePassword(context: FakeK3sContext): string {
  const stored = readText(context.paths.nodePassword)
  if (stored !== undefined && stored.trim() !== '') return stored.trim()
  const generated = randomBytes(16).toString('hex')
  mkdirSync(dirname(context.paths.nodePassword), { recursive: true })
  writeAtomically(context.paths.nodePassword, `${generated}\n`)
  return generated
}

/** Returns the kubelet's certificate from an earlier start, if there is one. */
export function readKubeletCertificate(context: FakeK3sContext): { cert: string; key: string } | undefined {
  const cert = readText(`${context.paths.agent}/client-kubelet.crt`)
  const key = readText(`${context.paths.agent}/client-kubelet.key`)
  return cert === undefined || key === undefined || cert === '' ? undefined : { cert, key }
}

const REJECTED = (file: string): string =>
  `Node password rejected, duplicate hostname or contents of '${file}' may not match server node-passwd entry, try enabling a unique node name with the --with-node-id flag`

function saveKeyPair(context: FakeK3sContext, name: string, body: string): void {
  const cut = body.indexOf('-----BEGIN EC PRIVATE KEY-----')
  writeAtomically(`${context.paths.agent}/${name}.crt`, body.slice(0, cut))
  writeAtomically(`${context.paths.agent}/${name}.key`, body.slice(cut))
}

/** The inputs that a joining node needs to request its certificates. */
export type JoiningNode = {
  readonly context: FakeK3sContext
  readonly access: ServerAccess
  readonly ip: string
}

async function fetchPair(from: JoiningNode, name: string): Promise<void> {
  const headers = {
    'k3s-node-name': from.context.node,
    'k3s-node-password': ensureNodePassword(from.context),
    'k3s-node-ip': from.ip,
  }
  const file = `${from.context.paths.agent}/${name}.crt`
  const answer = await sendRequest(from.access, { path: `/v1-k3s/${name}.crt`, headers })
  if (answer.status === 403) throw new Error(`${file}: ${REJECTED(from.context.paths.nodePassword)}`)
  if (answer.status !== 200)
    throw new Error(
      `${file}: ${from.access.url}/v1-k3s/${name}.crt: ${answer.status} ${statusMessageOf(answer)}`,
    )
  saveKeyPair(from.context, name, answer.body)
}

async function fetchAll(from: JoiningNode): Promise<ClientResponse> {
  const config = await sendRequest(from.access, { path: '/v1-k3s/config' })
  if (config.status !== 200)
    throw new Error(`failed to retrieve configuration from server: ${statusMessageOf(config)}`)
  await fetchPair(from, 'serving-kubelet')
  await fetchPair(from, 'client-kubelet')
  await fetchPair(from, 'client-kube-proxy')
  await fetchPair(from, 'client-k3s-controller')
  for (const name of ['client-ca', 'server-ca']) {
    const answer = await sendRequest(from.access, { path: `/v1-k3s/${name}.crt` })
    writeAtomically(`${from.context.paths.agent}/${name}.crt`, answer.body)
  }
  return config
}

/**
 * Requests the configuration and certificates from the server, logging each failure and retrying until it
 * succeeds.
 */
export async function waitForCredentials(
  from: JoiningNode,
  retryMs: number,
): Promise<ClientResponse | undefined> {
  while (!from.context.stopping.aborted) {
    try {
      return await fetchAll(from)
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error)
      from.context.log('info', `Waiting to retrieve agent configuration; server is not ready: ${text}`)
      await pause(from.context, retryMs)
    }
  }
  return undefined
}
