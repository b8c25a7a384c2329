import { userSecretSealContext, type ClusterName, type RequestId } from '@drover/protocol'
import { isApiEndpoint } from '@drover/protocol/summary'
import {
  fromBase64Url,
  fromUtf8,
  generateEncryptionKeyPair,
  unsealSecret,
  toBase64Url,
} from '@drover/protocol/node'
import { sanitizeText } from '../sanitize-text.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { kubeconfigExpiresAt } from '../input/kubeconfig-expiry.ts'
import { formatUtcDate } from '../render/resources/certificates.ts'
import { nameArgument } from '../input/arguments.ts'

const POLL_INTERVAL_MS = 250
const TIMEOUT_MS = 60_000

type Options = { readonly server?: string }

/**
 * Prints when the kubeconfig's certificate expires. k3s renews its own certificate, but not the copy in an
 * exported file.
 */
const printExpiry = (io: Io, name: string, text: string): void => {
  const expiresAt = kubeconfigExpiresAt(text)
  if (expiresAt !== null)
    io.err(
      `valid until ${formatUtcDate(expiresAt)}; before that, get a new one with drover kubeconfig ${name}\n`,
    )
}

/**
 * Warns if the kubeconfig's only address is that of an offline server. A failed lookup is ignored, because
 * the kubeconfig is still valid.
 */
const warnIfServerOffline = async (io: Io, name: string): Promise<void> => {
  const cluster = await io
    .client()
    .call('cluster.read', { params: { name } })
    .catch(() => null)
  const servers = cluster?.members.filter((member) => member.role === 'server') ?? []
  const offline = servers.find(
    (server) => !server.online && cluster !== null && isApiEndpoint(cluster, server),
  )
  const other = servers.find((server) => server.online)
  if (offline === undefined || other === undefined) return
  io.err(
    sanitizeText(
      `this kubeconfig points to ${offline.ip}, but ${offline.host} is unreachable; to go through ${other.host} instead, run drover kubeconfig ${name} --server ${other.host}\n`,
    ),
  )
}

/**
 * `drover kubeconfig CLUSTER [--server HOST]`: the server encrypts the kubeconfig to an ephemeral key that
 * only this process has.
 */
export const kubeconfig: CliCommand = (program, io) => {
  program
    .command('kubeconfig')
    .description('print the admin kubeconfig of a cluster')
    .argument('<cluster>', 'name of the cluster', nameArgument)
    .option(
      '--server <host>',
      'connect through this server, and use its address instead of the API endpoint',
      nameArgument,
    )
    .addHelpText(
      'after',
      '\nExample: drover kubeconfig home > home.kubeconfig && kubectl --kubeconfig home.kubeconfig get nodes',
    )
    .action(async (name: string, options: Options) => {
      const client = io.client()
      const pair = generateEncryptionKeyPair()
      const created = await client.call('cluster.kubeconfig', {
        params: { name },
        body: { sealTo: toBase64Url(pair.publicKey), ...options },
      })
      const began = io.now()
      for (;;) {
        const request = await client.call('request.read', { params: { id: created.id } })
        if (request.state === 'refused')
          throw new CliError(1, `the server refused: ${request.message ?? ''}`, {
            remedy: `See the cluster with drover status ${name}`,
          })
        if (request.answer !== null) {
          const text = await decryptKubeconfig(request.answer, name as ClusterName, {
            id: created.id as RequestId,
            secret: pair.secret,
          })
          io.out(text)
          printExpiry(io, name, text)
          return options.server === undefined ? warnIfServerOffline(io, name) : undefined
        }
        if (io.now() - began > TIMEOUT_MS) throw timeoutError(name, options)
        if (io.now() - began > 5000 && io.now() - began < 5000 + POLL_INTERVAL_MS)
          io.err(`waiting for ${options.server ?? `a server of ${name}`} to answer\n`)
        await io.sleep(POLL_INTERVAL_MS)
      }
    })
}

const timeoutError = (name: string, { server }: Options): CliError =>
  server === undefined
    ? new CliError(1, `no server of ${name} has answered within 60 s`, {
        remedy: `See the cluster with drover status ${name}`,
      })
    : new CliError(1, `${server} hasn't answered within 60 s`, {
        remedy: `See the cluster with drover status ${name}, then choose another server, or leave out --server`,
      })

const decryptKubeconfig = async (
  answer: string,
  cluster: ClusterName,
  options: { id: RequestId; secret: Uint8Array },
): Promise<string> => {
  const sealed = fromBase64Url(answer)
  const opened =
    sealed === null
      ? null
      : await unsealSecret(sealed, userSecretSealContext(cluster, options.id), options.secret)
  const text = opened?.ok === true ? fromUtf8(opened.secret) : null
  if (text === null)
    throw new CliError(1, "the kubeconfig can't be decrypted with the key that this request used", {
      remedy:
        'Try again; if this keeps happening, the drover command and the Drover agent have different versions.',
    })
  return text
}
