import { spawnSync } from 'node:child_process'
import { parse } from 'yaml'
import {
  type ServerAccess,
  type ClientResponse,
  type ClientRequest,
  statusMessageOf,
  sendRequest,
} from '../agent/client.ts'
import { isJsonObject, objectAt, objectListAt } from '../api/kube-object.ts'
import { readText } from '../files.ts'

/** A kubectl failure: printed as it is on standard error, exit code 1. */
export class KubectlError extends Error {
  override readonly name = 'KubectlError'
}

const decoded = (value: unknown): string =>
  typeof value === 'string' ? Buffer.from(value, 'base64').toString() : ''

function runCredentialPlugin(exec: ReturnType<typeof objectAt>): { cert: string; key: string } {
  const command = String(exec['command'])
  const args = [exec['args'] ?? []].flat().map(String)
  const { status, stdout } = spawnSync(command, args, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const answer: unknown = status === 0 ? JSON.parse(stdout) : null
  if (!isJsonObject(answer))
    throw new KubectlError(
      `Unable to connect to the server: getting credentials: exec: executable ${command} failed with exit code ${String(status)}`,
    )
  const { clientCertificateData: cert, clientKeyData: key } = objectAt(answer, 'status')
  return { cert: String(cert), key: String(key) }
}

/**
 * Reads a context of a kubeconfig, by default the current one. Its user must have a client certificate,
 * embedded or from a plugin.
 */
export function readKubeconfigAccess(file: string, contextName?: string): ServerAccess {
  const text = readText(file)
  if (text === undefined)
    throw new KubectlError(
      'The connection to the server localhost:8080 was refused - did you specify the right host or port?',
    )
  const document: unknown = parse(text)
  if (!isJsonObject(document))
    throw new KubectlError(`error: error loading config file "${file}": not a kubeconfig`)
  const entry = (kind: string, name: unknown) =>
    objectAt(
      objectListAt(document, `${kind}s`).find((one) => one['name'] === name),
      kind,
    )
  const context = entry('context', contextName ?? document['current-context'])
  const at = entry('cluster', context['cluster'])
  const who = entry('user', context['user'])
  return {
    url: String(at['server']),
    ca: decoded(at['certificate-authority-data']),
    certificate:
      'exec' in who
        ? runCredentialPlugin(objectAt(who, 'exec'))
        : { cert: decoded(who['client-certificate-data']), key: decoded(who['client-key-data']) },
  }
}

/** Sends a request, and converts failures to kubectl's error messages. */
export async function kubectlRequest(
  access: ServerAccess,
  request: ClientRequest,
  operation: string,
): Promise<ClientResponse> {
  const response = await sendRequest(access, request).catch((error: unknown) => {
    const text = error instanceof Error ? error.message : String(error)
    if (!text.includes('connection refused'))
      throw new KubectlError(`Unable to connect to the server: ${text.replace(/^.*?": /, '')}`)
    const { host } = new URL(access.url)
    throw new KubectlError(
      `The connection to the server ${host} was refused - did you specify the right host or port?`,
    )
  })
  if (response.status < 400) return response
  throw new KubectlError(refusal(response, operation))
}

function refusal(response: ClientResponse, operation: string): string {
  if (response.status === 401) return 'error: You must be logged in to the server (Unauthorized)'
  if (response.status === 503)
    return `Error from server (ServiceUnavailable): the server is currently unable to handle the request (${operation})`
  const reason = /"reason":\s*"(\w+)"/.exec(response.body)?.[1] ?? 'InternalError'
  return `Error from server (${reason}): ${statusMessageOf(response).replaceAll('\\"', '"')}`
}
