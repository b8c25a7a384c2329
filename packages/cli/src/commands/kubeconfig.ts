import { answerContextOf, type ClusterName, type RequestId } from '@drover/protocol'
import { isEndpoint } from '@drover/protocol/say'
import { fromText, fromUtf8, generateSealPair, openSealed, toText } from '@drover/protocol/node'
import { cleanText } from '../clean-text.ts'
import { CliError } from '../cli-error.ts'
import type { CliCommand } from '../command.ts'
import type { Io } from '../io.ts'
import { kubeconfigEnd } from '../kubeconfig-end.ts'
import { dayOf } from '../render/certificates.ts'
import { nameArgument } from './describe.ts'

const EVERY = 250
const PATIENCE = 60_000

type Options = { readonly server?: string }

/**
 * Prints when the kubeconfig's certificate expires. k3s renews its own certificate, but not the copy in an
 * exported file.
 */
const sayEnd = (io: Io, name: string, text: string): void => {
  const end = kubeconfigEnd(text)
  if (end !== null)
    io.err(`valid until ${dayOf(end)}; before that, get a new one with drover kubeconfig ${name}\n`)
}

/**
 * Warns if the kubeconfig's only address is that of an offline server. A failed lookup is ignored, because
 * the kubeconfig is still valid.
 */
const warnOfAway = async (io: Io, name: string): Promise<void> => {
  const cluster = await io
    .client()
    .call('cluster.read', { params: { name } })
    .catch(() => null)
  const servers = cluster?.members.filter((member) => member.role === 'server') ?? []
  const away = servers.find((server) => !server.online && cluster !== null && isEndpoint(cluster, server))
  const other = servers.find((server) => server.online)
  if (away === undefined || other === undefined) return
  io.err(
    cleanText(
      `this kubeconfig points to ${away.ip}, but ${away.host} is silent; to go through ${other.host} instead, run drover kubeconfig ${name} --server ${other.host}\n`,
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
      const pair = generateSealPair()
      const asked = await client.call('cluster.kubeconfig', {
        params: { name },
        body: { sealTo: toText(pair.publicKey), ...options },
      })
      const began = io.now()
      for (;;) {
        const request = await client.call('request.read', { params: { id: asked.id } })
        if (request.state === 'refused')
          throw new CliError(1, `the server refused: ${request.message ?? ''}`, {
            remedy: `See the cluster with drover status ${name}`,
          })
        if (request.answer !== null) {
          const text = await open(request.answer, name as ClusterName, {
            id: asked.id as RequestId,
            secret: pair.secret,
          })
          io.out(text)
          sayEnd(io, name, text)
          return options.server === undefined ? warnOfAway(io, name) : undefined
        }
        if (io.now() - began > PATIENCE) throw unanswered(name, options)
        if (io.now() - began > 5000 && io.now() - began < 5000 + EVERY)
          io.err(`waiting for ${options.server ?? `a server of ${name}`} to answer\n`)
        await io.sleep(EVERY)
      }
    })
}

const unanswered = (name: string, { server }: Options): CliError =>
  server === undefined
    ? new CliError(1, `no server of ${name} has answered within 60 s`, {
        remedy: `See the cluster with drover status ${name}`,
      })
    : new CliError(1, `${server} hasn't answered within 60 s`, {
        remedy: `See the cluster with drover status ${name}, then choose another server, or leave out --server`,
      })

const open = async (
  answer: string,
  cluster: ClusterName,
  about: { id: RequestId; secret: Uint8Array },
): Promise<string> => {
  const sealed = fromText(answer)
  const opened =
    sealed === null ? null : await openSealed(sealed, answerContextOf(cluster, about.id), about.secret)
  const text = opened?.ok === true ? fromUtf8(opened.secret) : null
  if (text === null)
    throw new CliError(1, "the answer can't be decrypted with the key that this request used", {
      remedy:
        'Try again; if this keeps happening, the drover command and the Drover agent have different versions.',
    })
  return text
}
