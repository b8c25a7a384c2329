import { X509Certificate } from 'node:crypto'
import { formatDuration } from '@drover/protocol/summary'
import { userSecretSealContext, type ClusterName, type RequestId, TIME_LIMITS_MS } from '@drover/protocol'
import {
  fromBase64Url,
  fromUtf8,
  generateEncryptionKeyPair,
  toBase64Url,
  unsealSecret,
} from '@drover/protocol/node'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'

const POLL_INTERVAL_MS = 250
const PROGRESS_AFTER_MS = 3000
const TIMEOUT_MS = TIME_LIMITS_MS.step

type Pending = { readonly id: string; readonly cluster: string; readonly server?: string | undefined }

const timeoutError = ({ cluster, server }: Pending): CliError =>
  server === undefined
    ? new CliError(1, `no server of ${cluster} has answered within ${formatDuration(TIMEOUT_MS)}`, {
        remedy: `See the cluster with drover status ${cluster}`,
      })
    : new CliError(1, `${server} hasn't answered within ${formatDuration(TIMEOUT_MS)}`, {
        remedy: `See the cluster with drover status ${cluster}, then choose another server, or leave out --server`,
      })

/** Waits until a server has answered a request, and returns the answer. */
const waitForAnswer = async (io: Io, pending: Pending): Promise<string> => {
  const { id, cluster, server } = pending
  const client = io.client()
  const began = io.now()
  let hasReported = false
  for (;;) {
    const request = await client.call('request.read', { params: { id } })
    if (request.state === 'refused' || request.state === 'withdrawn')
      throw new CliError(1, `the server refused: ${request.message ?? ''}`, {
        remedy: `See the cluster with drover status ${cluster}`,
      })
    if (request.answer !== null) return request.answer
    if (io.now() - began > TIMEOUT_MS) throw timeoutError(pending)
    if (!hasReported && io.now() - began > PROGRESS_AFTER_MS) {
      io.err(`waiting for ${server ?? `a server of ${cluster}`} to answer\n`)
      hasReported = true
    }
    await io.sleep(POLL_INTERVAL_MS)
  }
}

/**
 * Fetches a cluster's admin kubeconfig. The server encrypts it to a key that only this process has. With
 * `server`, it points to that server instead of the API endpoint.
 */
export const fetchAdminKubeconfig = async (io: Io, cluster: string, server?: string): Promise<string> => {
  const pair = generateEncryptionKeyPair()
  const { id } = await io.client().call('cluster.kubeconfig', {
    params: { name: cluster },
    body: { sealTo: toBase64Url(pair.publicKey), ...(server === undefined ? {} : { server }) },
  })
  const sealed = fromBase64Url(await waitForAnswer(io, { id, cluster, server }))
  const context = userSecretSealContext(cluster as ClusterName, id as RequestId)
  const opened = sealed === null ? null : await unsealSecret(sealed, context, pair.secret)
  const text = opened?.ok === true ? fromUtf8(opened.secret) : null
  if (text === null)
    throw new CliError(1, "the kubeconfig can't be decrypted with the key that this request used", {
      remedy:
        'Try again; if this keeps happening, the drover command and the Drover agent have different versions.',
    })
  return text
}

/** Returns when the client certificate in a kubeconfig expires (Unix time in ms), or null if there is none. */
export const kubeconfigExpiresAt = (text: string): number | null => {
  const [, encoded] = /^ *client-certificate-data: (\S+)$/m.exec(text) ?? []
  if (encoded === undefined) return null
  try {
    return Date.parse(new X509Certificate(Buffer.from(encoded, 'base64')).validTo)
  } catch {
    return null
  }
}
