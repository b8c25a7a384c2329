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
import { Pending, waitFor } from '../client/wait-for.ts'

const PROGRESS_AFTER_MS = 3000
const TIMEOUT_MS = TIME_LIMITS_MS.step

type Request = { readonly id: string; readonly cluster: string; readonly server?: string | undefined }

const timeoutError = ({ cluster, server }: Request): CliError =>
  server === undefined
    ? new CliError(1, `no server of ${cluster} has answered within ${formatDuration(TIMEOUT_MS)}`, {
        remedy: `See the cluster with drover status ${cluster}`,
      })
    : new CliError(1, `${server} hasn't answered within ${formatDuration(TIMEOUT_MS)}`, {
        remedy: `See the cluster with drover status ${cluster}, then choose another server, or leave out --server`,
      })

/** Waits until a server has answered a request, and returns the answer. */
const waitForAnswer = (io: Io, request: Request): Promise<string> => {
  const { id, cluster, server = `a server of ${cluster}` } = request
  const began = io.now()
  return waitFor(io, {
    what: server,
    intervalMs: 250,
    poll: async () => {
      const { state, message, answer } = await io.client().call('request.read', { params: { id } })
      if (state === 'refused' || state === 'withdrawn')
        throw new CliError(1, `the server refused: ${message ?? ''}`, {
          remedy: `See the cluster with drover status ${cluster}`,
        })
      const isSlow = io.now() - began > PROGRESS_AFTER_MS
      return answer ?? new Pending(isSlow ? `waiting for ${server} to answer` : undefined)
    },
    limitMs: TIMEOUT_MS,
    onTimeout: () => timeoutError(request),
  })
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
